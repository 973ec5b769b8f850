import { availableParallelism } from 'node:os'
import { matchesGlob } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Stryker } from '@stryker-mutator/core'
import { chooseTests } from './plugins/scope.ts'
import { tell } from './results/table.ts'

const { positionals, values } = parseArgs({
  allowPositionals: true,
  strict: false,
})
const [name = 'membership', ...sources] = positionals
if (Object.keys(values).some((option) => option !== 'anew')) {
  process.stderr.write('usage: pnpm mutate [PACKAGE] [SOURCE ...] [--anew]\n')
  process.exit(values['help'] === true ? 0 : 64)
}
const mutate = (sources.length > 0 ? sources : ['**/*.ts']).map(
  (path) => `packages/${name}/src/${path}`,
)
const memory = `node_modules/.cache/mutation/${name}`

process.chdir(fileURLToPath(new URL('../../..', import.meta.url)))
chooseTests(name)
await new Stryker({
  packageManager: 'pnpm',
  plugins: ['runner', 'compile', 'reporter'].map((plugin) =>
    fileURLToPath(new URL(`./plugins/${plugin}.ts`, import.meta.url)),
  ),
  testRunner: 'in-process',
  testRunnerNodeArgs: ['--conditions=@holdfast/source', '--max-semi-space-size=64'],
  checkers: ['compiler'],
  mutate,
  concurrency: availableParallelism(),
  coverageAnalysis: 'perTest',
  ignoreStatic: true,
  // An interrupted run goes on where it was, and a later one tries only what may have changed.
  incremental: true,
  incrementalFile: `${memory}.json`,
  force: values['anew'] === true,
  // Most endless loops end by the number of their turns. This is for the others. On a busy machine all tests
  // together may take minutes, and a change that has all this time counts as found.
  timeoutMS: 300_000,
  dryRunTimeoutMinutes: 60,
  timeoutFactor: 0,
  disableTypeChecks: false,
  // Stryker reads this file by a part of the compiler that the present one does not have.
  tsconfigFile: 'none.json',
  // The tests find the other packages where they are.
  ignorePatterns: ['**', `!packages/${name}/**`, 'node_modules', 'dist'],
  reporters: ['json', 'progress-append-only', 'missed'],
  jsonReporter: { fileName: `${memory}-report.json` },
}).runMutationTest()
const isAsked = (path: string): boolean => mutate.some((glob) => matchesGlob(path, glob))
process.exitCode = tell(`${memory}-report.json`, isAsked) ? 0 : 1
