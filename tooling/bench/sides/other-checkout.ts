/** Lets the benchmark measure the packages of another checkout. Each of its processes loads this file first. */
import { realpathSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ROOT } from '../measure/root.ts'

/** `@holdfast/servers` starts the baselines, so it is part of this benchmark. */
const PRODUCT = /^@holdfast\/(?!servers\b)/
const own = new URL('..', import.meta.url).href
const parentURL = pathToFileURL(join(ROOT, 'tooling/bench/main.ts')).href
const root = pathToFileURL(join(realpathSync(ROOT), '/')).href
const folders = ['packages/', 'apps/'].map((folder) => root + folder)

registerHooks({
  resolve(specifier, context, next) {
    if (!PRODUCT.test(specifier)) return next(specifier, context)
    const resolved = next(
      specifier,
      context.parentURL?.startsWith(own) ? { ...context, parentURL } : context,
    )
    // Links in a copied `node_modules` can lead to another checkout, which would be compared with itself.
    if (!folders.some((folder) => resolved.url.startsWith(folder)))
      throw new Error(`${specifier} is ${resolved.url}: run \`pnpm install\` anew in ${ROOT}`)
    return resolved
  },
})
