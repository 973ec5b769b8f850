/** `pnpm test`: turbo runs the gates, and this program adds them up. Arguments such as `--force` go to turbo. */
import { spawnSync } from 'node:child_process'
import { existsSync, globSync, readFileSync, rmSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { gates, root } from './gates.ts'
import { findToolchains } from './toolchains.ts'
import { addUp, type Run } from './total.ts'

/** A task in the summary that turbo writes. */
interface Task {
  readonly task: string
  readonly directory: string
  readonly command: string
  readonly logFile: string
  readonly execution?: { readonly exitCode: number | null }
}

function toRun({ task, directory, logFile, execution }: Task): Run {
  const log = existsSync(logFile) ? stripVTControlCharacters(readFileSync(logFile, 'utf8')) : ''
  return { task, folder: directory, isOk: execution?.exitCode === 0, log }
}

process.chdir(root)
// The summary and the logs of an earlier run must not count for this one.
for (const old of globSync(['.turbo/runs', '*/*/.turbo'])) rmSync(old, { recursive: true })
const flags = ['--summarize', '--continue=always', '--output-logs=errors-only']
const { status } = spawnSync(
  'turbo',
  ['run', ...Object.keys(gates), ...flags, ...process.argv.slice(2)],
  {
    stdio: 'inherit',
    env: {
      ...process.env,
      NODE_RELEASE: process.version,
      TOOLCHAINS: findToolchains(),
      NODE_COMPILE_CACHE: `${root}node_modules/.cache/compiled`,
      TURBO_TELEMETRY_DISABLED: '1',
    },
  },
)
const tasks = globSync('.turbo/runs/*.json').flatMap(
  (summary): readonly Task[] => JSON.parse(readFileSync(summary, 'utf8')).tasks,
)
const runs = tasks.filter(({ command }) => command !== '<NONEXISTENT>').map(toRun)
const { passed, failed, skipped, faults } = addUp(gates, runs)
for (const fault of faults) console.log(`✗ ${fault}`)
console.log(`${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`)
process.exitCode = status === 0 && failed === 0 ? 0 : 1
