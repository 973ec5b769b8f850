import { registerHooks } from 'node:module'

const root = new URL('../../../../', import.meta.url)
const client = new URL('packages/client/src/', root).href
const timers = new URL('packages/transport/src/timers.ts', root).href
const virtual = new URL('./virtual-system.ts', import.meta.url).href

/**
 * From now on the client library gets its timers, its random numbers and its sockets from `virtual-system.ts`. All its
 * other code runs as it is shipped. Call this before the first import of a package.
 */
export function replaceSystem(): void {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const resolved = nextResolve(specifier, context)
      const isOfClient = context.parentURL?.startsWith(client) === true
      const isSystem = specifier === 'node:crypto' || specifier === '@holdfast/transport-ws'
      const isReplaced = resolved.url === timers || (isOfClient && isSystem)
      return isReplaced ? { url: virtual, shortCircuit: true } : resolved
    },
  })
}
