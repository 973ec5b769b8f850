/** What each task of the test command must have seen. A task that ends well with less has failed. */
import { globSync, readFileSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { TEST_FILES, type Tier, tiersOf } from './tiers.ts'

export const root: string = fileURLToPath(new URL('../../..', import.meta.url))
/** Where the reporter leaves its counts. */
export const REPORT: string = join(root, '.turbo/tests.json')

export function packageOf(file: string): string {
  return relative(root, resolve(root, file)).split(sep).slice(0, 2).join('/')
}

export interface Gate {
  /** The packages that must run the task. Default: any one. */
  readonly runsIn?: readonly string[]
  /** The packages in which the task must pass a test. */
  readonly tested?: readonly string[]
  /** What the log of the task must count, the pattern that finds the number, and its minimum. */
  readonly evidence?: readonly (readonly [what: string, pattern: RegExp, least: number])[]
}

function count(...globs: readonly string[]): number {
  return globSync(globs, { cwd: root, exclude: ['**/node_modules'] }).length
}

/** The clients in other languages have sources too, but npm gets none of them. */
const published = globSync('{packages,apps}/*/src/index.ts', { cwd: root }).map(packageOf)
const sources = count('{packages,apps}/*/src/**/*.ts')
const testFiles = globSync(TEST_FILES, { cwd: root })
const tests = testFiles.length

/** The files with at least one test of this tier. */
export function filesOf(tier: Tier): readonly string[] {
  return testFiles.filter((file) => tiersOf(readFileSync(join(root, file), 'utf8')).has(tier))
}

const [quickFiles, slowFiles] = [filesOf('quick').length, filesOf('slow').length]

/** Gates by the names of their tasks in `turbo.json`. */
export type Gates = Readonly<Record<string, Gate>>

export const quickGates: Gates = {
  build: { runsIn: published },
  lint: { evidence: [['checked files', /Checked (\d+) files/, sources + tests]] },
  types: { evidence: [['checked files', /^Files: +(\d+)/m, sources]] },
  purity: { evidence: [['checked files', /^Files: +(\d+)/m, count('apps/node/src/machine/**')]] },
  boundaries: { evidence: [['checked files', /Checked (\d+) files/, sources + tests]] },
  'vitest:quick': {
    evidence: [['test files', /Test Files .*\((\d+)\)/, quickFiles]],
    tested: [...new Set(testFiles.map(packageOf))],
  },
}

export const slowGates: Gates = {
  unused: { evidence: [['checked files', /knip looked at (\d+) files/, sources]] },
  'vitest:slow': {
    evidence: [
      ['test files', /Test Files .*\((\d+)\)/, slowFiles],
      ['passed tests', /Tests +(\d+) passed/, slowFiles],
    ],
  },
  faults: {
    evidence: [['grants without a violation', /^\d+ faults, (\d+) grants, .*, 0 violations$/m, 1]],
  },
}
