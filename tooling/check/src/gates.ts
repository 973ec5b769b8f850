/** What each task of the test command must have seen. A task that ends well with less has failed. */
import { globSync, readFileSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root: string = fileURLToPath(new URL('../../..', import.meta.url))
/** Where the reporter leaves its counts. */
export const REPORT: string = join(root, '.turbo/tests.json')

export function packageOf(file: string): string {
  return relative(root, resolve(root, file)).split(sep).slice(0, 2).join('/')
}

export interface Gate {
  /** How many packages must run the task. */
  readonly runs: number
  /** Patterns for the log of the task, each with the least number that it must find. A global one counts its matches. */
  readonly evidence?: readonly (readonly [RegExp, number])[]
}

function count(...globs: readonly string[]): number {
  return globSync(globs, { cwd: root, exclude: ['**/node_modules'] }).length
}

/** The clients in other languages have sources too, but npm gets none of them. */
const published = count('{packages,apps}/*/src/index.ts')
const sources = count('{packages,apps}/*/src/**/*.ts')
/** Folders that another command tests. `vitest.config.ts` reads the same variable. */
export const excluded: readonly string[] = process.env['EXCLUDE_TESTS']?.split(' ') ?? []
const testFiles = globSync('{packages,apps,tooling}/*/test/**/*.test.ts', {
  cwd: root,
  exclude: excluded,
})
const tests = testFiles.length
const matching = (pattern: RegExp): readonly string[] =>
  testFiles.filter((file) => pattern.test(readFileSync(join(root, file), 'utf8')))

/** The files with at least one slow test. */
export const slowFiles: readonly string[] = matching(/@module-tag|\btags:/)
const quickFiles = tests - matching(/^\/\/ @module-tag slow$/m).length

/** Gates by the names of their tasks in `turbo.json`. */
export type Gates = Readonly<Record<string, Gate>>

export const quickGates: Gates = {
  build: { runs: published },
  lint: { runs: 1, evidence: [[/Checked (\d+) files/, sources + tests]] },
  types: { runs: 1, evidence: [[/^Files: +(\d+)/m, sources]] },
  purity: { runs: 1, evidence: [[/^Files: +(\d+)/m, count('apps/node/src/machine/**')]] },
  boundaries: { runs: 1, evidence: [[/Checked (\d+) files/, sources + tests]] },
  'vitest:quick': {
    runs: 1,
    evidence: [
      [/Test Files .*\((\d+)\)/, quickFiles],
      // Each package must pass a test. The Python and C packages may lack their toolchains.
      [
        /(: [1-9]\d*|(client-python|libdlm): 0) tests ok$/gm,
        new Set(testFiles.map(packageOf)).size,
      ],
    ],
  },
}

export const slowGates: Gates = {
  'check:package': { runs: published },
  unused: { runs: 1, evidence: [[/knip looked at (\d+) files/, sources]] },
  'vitest:slow': {
    runs: 1,
    evidence: [
      [/Test Files .*\((\d+)\)/, slowFiles.length],
      [/Tests +(\d+) passed/, slowFiles.length],
    ],
  },
  simulate: {
    runs: 1,
    // The seeds give far more of each.
    evidence: [
      [/^grants +(\d+) checked/m, 6_000],
      [/(\d+) of ranges/, 1_400],
      [/(\d+) below others/, 1_000],
      [/(\d+) adoptions/, 50],
      [/(\d+) deadlock victims/, 100],
    ],
  },
  faults: { runs: 1, evidence: [[/^\d+ faults, (\d+) grants, .*, 0 violations$/m, 1]] },
}
