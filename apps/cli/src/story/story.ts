import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { EXIT } from '../io/exit-code.ts'
import { paintFor } from '../io/terminal.ts'
import { findFreePorts } from '../processes/free-ports.ts'
import { DemoProcesses } from './demo-processes.ts'
import { createLedger, type Ledger } from './ledger.ts'
import { judge, play, type Stage } from './scenario.ts'
import { createScreen, type Screen } from './screen.ts'

export interface StoryOptions {
  /** True to exit after one run, with an exit code that says whether all checks passed. */
  readonly once: boolean
  /** The first port to try. */
  readonly port: number
  /** The file of the `holdfast` command. */
  readonly command: string
}

const NODES = 3

/** Runs `holdfast demo`. Resolves with the exit code. Leaves no process or file behind. */
export async function story({ once, port, command }: StoryOptions): Promise<number> {
  const interruption = new AbortController()
  const interrupt = (): void => interruption.abort(new Error('interrupted'))
  process.on('SIGINT', interrupt)
  process.on('SIGTERM', interrupt)
  const screen = screenOf(performance.now())
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-story-'))
  const ports = await findFreePorts(port, NODES)
  if (ports[0] !== port) screen.say(`port ${port} is taken; using ${ports.join(', ')} instead`)
  const ledger = createLedger()
  const cast = new DemoProcesses({
    command,
    folder,
    file: join(folder, 'shared-file'),
    ports,
    ledger,
  })
  screen.watch((columns) => liveLine(cast, ledger, { screen, columns }))
  const { signal } = interruption
  try {
    return await runDemo({ cast, ledger, screen, signal }, once, ports)
  } catch (error) {
    if (signal.aborted) return once ? EXIT.interrupted : EXIT.ok
    screen.bad(error instanceof Error ? error.message : String(error))
    return EXIT.failed
  } finally {
    screen.close()
    await cast.nodes.end()
    await rm(folder, { recursive: true, force: true })
    process.off('SIGINT', interrupt)
    process.off('SIGTERM', interrupt)
  }
}

function screenOf(startedAt: number): Screen {
  const { paint, isLive } = paintFor(process.stdout, process.env)
  const elapsed = (): number => performance.now() - startedAt
  return createScreen({ stream: process.stdout, paint, isLive, elapsed })
}

async function runDemo(stage: Stage, once: boolean, ports: readonly number[]): Promise<number> {
  const findings = await race(play(stage), stage.signal)
  const isGood = findings.every(({ holds }) => holds)
  const { screen, cast } = stage
  if (once) return isGood ? EXIT.ok : EXIT.failed
  screen.scene('Now you, in a second terminal')
  for (const line of suggestions(ports)) screen.say(line)
  screen.say('Ctrl-C ends everything that was started here')
  for (const name of ['w4', 'w5']) cast.startWorker(name, 'writer').order({ kind: 'calm' })
  cast.startWorker('r3', 'reader').order({ kind: 'calm' })
  await new Promise((resolve) => stage.signal.addEventListener('abort', resolve))
  screen.scene('The file once more')
  const last = await judge(stage)
  return isGood && last.every(({ holds }) => holds) ? EXIT.ok : EXIT.failed
}

function suggestions(ports: readonly number[]): readonly string[] {
  const holdfast = 'npx -y pnpm@12 holdfast'
  const flags =
    ports[0] === 7400 ? '--cluster story' : `--cluster story --address ws://127.0.0.1:${ports[0]}`
  return [
    `${holdfast} members ${flags}`,
    `${holdfast} locks ${flags}`,
    `${holdfast} run my-lock ${flags} -- sleep 30`,
  ]
}

function liveLine(
  cast: DemoProcesses,
  ledger: Ledger,
  { screen: { paint }, columns }: { readonly screen: Screen; readonly columns: number },
): string {
  const live = cast.liveNodes
  const nodes = cast.nodes.names.map((name) =>
    live.includes(name) ? paint.green(`● ${name}`) : paint.red(`○ ${name}`),
  )
  const last = ledger.confirmed.at(-1)
  const written = last === undefined ? '' : `, last by ${last.worker} with token ${last.token}`
  const line = (detail: string): string =>
    `  ${nodes.join('  ')}  ${ledger.confirmed.length} lines${detail}`
  const fits = stripVTControlCharacters(line(written)).length < columns
  return line(fits ? written : '')
}

/** Settles like the promise, or rejects as soon as the signal aborts. */
function race<Value>(promise: Promise<Value>, signal: AbortSignal): Promise<Value> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
    promise.then(resolve, reject)
  })
}
