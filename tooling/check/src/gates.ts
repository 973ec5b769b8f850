/** What each task of the test command must have seen. A task that ends well with less has failed. */
import { globSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

export const root: string = fileURLToPath(new URL('../../..', import.meta.url))

export interface Gate {
  /** How many packages must run the task. */
  readonly runs: number
  /** Patterns for the log of the task, each with the least number that it must find. A global one counts its matches. */
  readonly evidence?: (folder: string) => readonly (readonly [RegExp, number])[]
}

function count(...globs: readonly string[]): number {
  return globSync(globs, { cwd: root, exclude: ['**/node_modules'] }).length
}

/** The clients in other languages have sources too, but npm gets none of them. */
const published = count('{packages,apps}/*/src/index.ts')
const sources = count('{packages,apps}/*/src/**/*.ts')
const tests = count('{packages,apps,tooling}/*/test/**/*.test.ts')

/** On a machine without its toolchain, such a package may skip all its tests. */
const OTHER_LANGUAGES = /^packages\/(client-go|client-python|libdlm)$/

/** The gates, by the names of their tasks in `turbo.json`. */
export const gates: Readonly<Record<string, Gate>> = {
  build: { runs: published },
  'check:package': { runs: published },
  lint: { runs: 1, evidence: () => [[/Checked (\d+) files/, sources + tests]] },
  types: { runs: 1, evidence: () => [[/^Files: +(\d+)/m, sources]] },
  purity: { runs: 1, evidence: () => [[/^Files: +(\d+)/m, count('apps/node/src/machine/**')]] },
  unused: { runs: 1, evidence: () => [[/knip looked at (\d+) files/, sources]] },
  boundaries: { runs: 1, evidence: () => [[/Checked (\d+) files/, sources + tests]] },
  test: {
    runs: count('{packages,apps,tooling}/*/test'),
    evidence: (folder) => [
      [/Test Files .*\((\d+)\)/, count(`${folder}/test/**/*.test.ts`)],
      [OTHER_LANGUAGES.test(folder) ? /Tests +(\d+) (?:passed|skipped)/ : /Tests +(\d+) passed/, 1],
    ],
  },
  simulate: {
    runs: 1,
    // The seeds give far more of each.
    evidence: () => [
      [/^grants +(\d+) checked/m, 6_000],
      [/(\d+) of ranges/, 1_400],
      [/(\d+) below others/, 1_000],
      [/(\d+) adoptions/, 50],
      [/(\d+) deadlock victims/, 100],
    ],
  },
  faults: { runs: 1, evidence: () => [[/^\d+ faults, (\d+) grants, .*, 0 violations$/m, 1]] },
}
