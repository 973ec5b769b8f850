import { registerHooks } from 'node:module'
import { pathToFileURL } from 'node:url'
import { type Test, takeTests } from './suite.ts'

export interface LoadedTest extends Test {
  readonly id: string
  readonly file: string
}

/**
 * Stryker's function that counts which test comes where takes most of the time of a run. So a table replaces its
 * counting while tests run, and nothing is counted while changes are tried.
 */
const COUNTER = 'function cover() {'
const QUICK_COUNTER = `${COUNTER}
  if (ns.activeMutant !== undefined) return
  if (ns.hits !== undefined) {
    for (let index = 0; index < arguments.length; index += 1) ns.hits[arguments[index]] += 1
    return
  }`

const suite = new URL('./suite.ts', import.meta.url).href

/** Loads test files, with the stand-in for Vitest. */
export async function loadTests(files: readonly string[]): Promise<readonly LoadedTest[]> {
  const sandbox = `${pathToFileURL(process.cwd()).href}/`
  registerHooks({
    resolve(specifier, context, next) {
      const isOfTest = context.parentURL?.startsWith(sandbox) === true
      if (specifier === 'vitest' && isOfTest) return { url: suite, shortCircuit: true }
      return next(specifier, context)
    },
    load(url, context, next) {
      const loaded = next(url, context)
      const source = loaded.source?.toString().replace(COUNTER, QUICK_COUNTER)
      return source === undefined ? loaded : { ...loaded, source }
    },
  })
  const loaded: LoadedTest[] = []
  for (const file of files) {
    await import(pathToFileURL(file).href)
    for (const test of takeTests()) loaded.push({ ...test, file, id: `${file} > ${test.name}` })
  }
  return loaded
}
