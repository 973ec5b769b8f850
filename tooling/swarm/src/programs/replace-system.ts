import { registerHooks } from 'node:module'

const root = new URL('../../../../', import.meta.url)
const client = new URL('packages/client/src/', root).href
const node = new URL('apps/node/src/', root).href
const timers = new URL('packages/transport/src/timers.ts', root).href
const virtual = new URL('./virtual-system.ts', import.meta.url).href
const threads = new URL('./virtual-threads.ts', import.meta.url).href
const replicas = new URL('./replica-process.ts', import.meta.url).href
const ofHost = [`${node}thread/start-worker.ts`, `${node}host/process-exit.ts`]
/** All programs of a world share the real process. */
const ofProcess = [`${client}recipes/flush-at-signal.ts`, `${client}connection/thread/last-turn.ts`]

/**
 * From now on the client library and `embed` get virtual timers, random numbers, sockets, threads and exit events.
 * All their other code runs as it is shipped. Call this before the first import of a package.
 */
export function replaceSystem(): void {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const resolved = nextResolve(specifier, context)
      const isOfClient = context.parentURL?.startsWith(client) === true
      const hasThreads = isOfClient || context.parentURL?.startsWith(`${node}thread/`) === true
      if (hasThreads && specifier === 'node:worker_threads')
        return { url: threads, shortCircuit: true }
      if (ofHost.includes(resolved.url)) return { url: replicas, shortCircuit: true }
      if (ofProcess.includes(resolved.url)) return { url: virtual, shortCircuit: true }
      const isSystem = specifier === 'node:crypto' || specifier.startsWith('@holdfast/transport-ws')
      const isReplaced = resolved.url === timers || (isOfClient && isSystem)
      return isReplaced ? { url: virtual, shortCircuit: true } : resolved
    },
  })
}

/** Loads what the client library would start in a thread, and what `embed` loads late. Call this before the first program connects. */
export async function loadConnectionThread(): Promise<void> {
  // @boundaries-ignore No package exports the code of its threads.
  await (await import(`${client}connection/thread/connection-thread.ts`)).loadDriver()
  // @boundaries-ignore No package exports the code of its threads.
  await import(`${node}thread/threaded-node.ts`)
}
