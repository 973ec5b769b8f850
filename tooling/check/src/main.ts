/**
 * `main.ts quick` is `pnpm test`, and `main.ts slow` is `pnpm test:slow`. Turbo runs the gates, and this program
 * adds them up. Further arguments, such as `--force`, go to turbo.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, globSync, readFileSync, rmSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { filesOf, quickGates, REPORT, root, slowGates } from './gates.ts'
import { addUp, describeSkips, printList, type Run } from './total.ts'

const HEARTBEAT_MS = 10_000

/** A task in the summary that turbo writes. */
interface Task {
  readonly task: string
  readonly directory: string
  readonly command: string
  readonly logFile?: string
  readonly execution?: { readonly exitCode: number | null }
}

function readIfPresent(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined
}

function toRun({ task, directory, logFile, execution }: Task, output: string): Run {
  // Turbo writes no log file for Vitest, which it does not cache.
  const text = logFile ? readIfPresent(logFile) : output
  const log = stripVTControlCharacters(text ?? '')
  return { task, folder: directory, isOk: execution?.exitCode === 0, log }
}

async function runTurbo(args: readonly string[]): Promise<{ isOk: boolean; output: string }> {
  const flags = ['--summarize', '--continue=always', '--log-order=stream', '--log-prefix=none']
  const turbo = spawn('turbo', ['run', ...flags, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: {
      ...process.env,
      NODE_RELEASE: process.version,
      NODE_COMPILE_CACHE: `${root}node_modules/.cache/compiled`,
      TURBO_TELEMETRY_DISABLED: '1',
    },
  })
  const heartbeat = setInterval(
    () => console.log(`still running, ${Math.round(process.uptime())} s`),
    HEARTBEAT_MS,
  )
  let output = ''
  turbo.stdout.on('data', (chunk) => {
    output += chunk
    heartbeat.refresh()
    process.stdout.write(chunk)
  })
  const [code] = await once(turbo, 'close')
  clearInterval(heartbeat)
  return { isOk: code === 0, output }
}

const [tier, ...args] = process.argv.slice(2)
const gates = tier === 'slow' ? slowGates : quickGates
process.chdir(root)
// The summary and the logs of an earlier run must not count for this one.
for (const old of [REPORT, ...globSync(['.turbo/runs', '*/*/.turbo'])]) {
  rmSync(old, { recursive: true, force: true })
}
const { isOk, output } = await runTurbo([...Object.keys(gates), ...args])
const tasks = globSync('.turbo/runs/*.json').flatMap(
  (summary): readonly Task[] => JSON.parse(readFileSync(summary, 'utf8')).tasks,
)
const runs = tasks
  .filter(({ command }) => command !== '<NONEXISTENT>')
  .map((task) => toRun(task, output))
const tests = existsSync(REPORT) ? JSON.parse(readFileSync(REPORT, 'utf8')) : undefined
const total = addUp(gates, runs, tests)
printList('Left to other commands, as they take longer:', [
  ...(tier === 'slow' ? [] : [`pnpm test:slow: tests in ${filesOf('slow').length} files`]),
  `pnpm test:extended: tests in ${filesOf('extended').length} files, and long simulations`,
])
printList('Skipped:', describeSkips(total))
printList('Failed:', total.faults)
console.log(`${total.passed} passed, ${total.failed} failed, ${total.skipped.length} skipped`)
process.exitCode = isOk && total.failed === 0 ? 0 : 1
