/**
 * Gives each simulated process and thread its own copy of the product's modules. So they share no state, and V8
 * counts their calls apart. The query of a module's URL names its copy.
 */
import { registerHooks, stripTypeScriptTypes } from 'node:module'
import { pathToFileURL } from 'node:url'

const MARK = '?copy='

export const inCopy = (url: string, copy: string): string => `${withoutCopy(url)}${MARK}${copy}`
export const copyOf = (url: string): string | undefined => url.split(MARK)[1]
const withoutCopy = (url: string): string => url.split(MARK)[0] as string

/** From now on a specifier that names a copy leads to the sources of this checkout. */
export function useCheckout(folder: string): void {
  // The node depends on the client and on the wire format, so all three resolve from there.
  const parentURL = pathToFileURL(`${folder}/apps/node/package.json`).href
  const stripped = new Map<string, string>()
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const named = copyOf(specifier)
      const copy = named ?? copyOf(context.parentURL ?? '')
      const resolved = nextResolve(
        withoutCopy(specifier),
        named ? { ...context, parentURL } : context,
      )
      const isProduct = resolved.url.startsWith('file:') && !resolved.url.includes('/node_modules/')
      return copy && isProduct ? { ...resolved, url: inCopy(resolved.url, copy) } : resolved
    },
    // Node.js would strip the types again for each copy, which takes longer than most scenarios.
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context)
      if (loaded.format !== 'module-typescript') return loaded
      const source = stripped.getOrInsertComputed(withoutCopy(url), () =>
        stripTypeScriptTypes(String(loaded.source)),
      )
      return { format: 'module', source }
    },
  })
}
