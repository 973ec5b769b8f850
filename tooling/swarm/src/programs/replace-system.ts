import { registerHooks } from 'node:module'

const root = new URL('../../../../', import.meta.url)
const client = new URL('packages/client/src/', root).href
const timers = new URL('packages/transport/src/timers.ts', root).href
const virtual = new URL('./virtual-system.ts', import.meta.url).href
const threads = new URL('./virtual-threads.ts', import.meta.url).href

/**
 * From now on the client library gets virtual timers, random numbers, sockets and threads. All its other code runs as
 * it is shipped. Call this before the first import of a package.
 */
export function replaceSystem(): void {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const resolved = nextResolve(specifier, context)
      const isOfClient = context.parentURL?.startsWith(client) === true
      if (isOfClient && specifier === 'node:worker_threads')
        return { url: threads, shortCircuit: true }
      const isSystem = specifier === 'node:crypto' || specifier.startsWith('@holdfast/transport-ws')
      const isReplaced = resolved.url === timers || (isOfClient && isSystem)
      return isReplaced ? { url: virtual, shortCircuit: true } : resolved
    },
  })
}

/** Loads the file that the client library would start in a thread. Call this before the first program connects. */
export async function loadConnectionThread(): Promise<void> {
  await import(`${client}connection/thread/connection-thread.ts`)
}
