/** Lets the benchmark measure the packages of another checkout. Each of its processes loads this file first. */
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ROOT } from '../measure/root.ts'

/** `@holdfast/servers` starts the baselines, so it is part of this benchmark. */
const PRODUCT = /^@holdfast\/(?!servers\b)/
const own = new URL('..', import.meta.url).href
const parentURL = pathToFileURL(join(ROOT, 'tooling/bench/main.ts')).href

registerHooks({
  resolve(specifier, context, next) {
    const isProduct = PRODUCT.test(specifier) && context.parentURL?.startsWith(own)
    return next(specifier, isProduct ? { ...context, parentURL } : context)
  },
})
