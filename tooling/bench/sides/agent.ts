/** The built command `holdfast agent` on a socket, and programs in other languages that use it. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Round } from '../measure/compare.ts'
import { ROOT } from '../measure/root.ts'
import { NotMeasured } from '../measure/row.ts'
import { findProgram } from '../peers/server.ts'
import { makeTempDir } from '../peers/temp-dir.ts'
import { CLIENT_TOKEN } from './tokens.ts'

export interface Agent extends AsyncDisposable {
  readonly pid: number
  readonly socket: string
}

export interface PairsProgram extends AsyncDisposable {
  /** The median time of a pair, ms. */
  readonly latency: Round
}

/** `startDaemons` has built the command. */
export async function startAgent(address: string): Promise<Agent> {
  if (!existsSync(join(ROOT, 'packages/agent'))) throw new NotMeasured(`${ROOT} has no agent`)
  const socket = join(makeTempDir(), 'agent.sock')
  const command = [process.execPath, join(ROOT, 'apps/cli/dist/main.js'), 'agent']
  const agent = start([...command, '--socket', socket, '--address', address], {
    HOLDFAST_CLIENT_TOKEN: CLIENT_TOKEN,
  })
  await agent.receive()
  return { ...agent, socket }
}

/** Builds a program with the client of the measured checkout, and gives its command. */
export function goPairs(file = 'pairs.go'): readonly string[] {
  const [go, client] = [findProgram('go'), join(ROOT, 'packages/client-go')]
  if (!existsSync(client)) throw new NotMeasured(`${ROOT} has no client for Go`)
  const cwd = makeTempDir()
  const program = join(cwd, 'pairs')
  // By a replacement, the client of every release has the same path.
  const replacement = `require holdfast v0.0.0\nreplace holdfast => ${JSON.stringify(client)}`
  writeFileSync(join(cwd, 'go.mod'), `module pairs\ngo 1.19\n${replacement}\n`)
  execFileSync(go, ['build', '-o', program, join(import.meta.dirname, file)], { cwd })
  return [program]
}

/** The command of a program in Python. Debian's redis-py is only known to Debian's Python. */
export function pythonPairs({ withRedis = false, file = 'pairs.py' } = {}): readonly string[] {
  const hasRedis = (one: string): boolean => spawnSync(one, ['-c', 'import redis']).status === 0
  const first = findProgram('python3')
  const python = withRedis ? [first, '/usr/bin/python3'].find(hasRedis) : first
  if (python === undefined) throw new NotMeasured('redis-py is not installed')
  return [python, '-B', join(import.meta.dirname, file)]
}

export function startPairs(command: readonly string[], agent?: Agent): PairsProgram {
  const PYTHONPATH = join(ROOT, 'packages/client-python/src')
  const program = start(command, { HOLDFAST_AGENT: agent?.socket, PYTHONPATH })
  return {
    async latency(forMs) {
      program.send(String(forMs))
      return Number(await program.receive())
    },
    [Symbol.asyncDispose]: program[Symbol.asyncDispose],
  }
}

interface Started extends AsyncDisposable {
  readonly pid: number
  send(line: string): void
  receive(): Promise<string>
}

/** The kernel ends the program with this process, even when this process is killed. */
function start(command: readonly string[], variables: NodeJS.ProcessEnv): Started {
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {
    env: { ...process.env, ...variables },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const gone = once(child, 'exit')
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  // `receive` reports a program that has exited.
  child.stdin.on('error', () => undefined)
  return {
    pid: child.pid ?? 0,
    send: (line) => void child.stdin.write(`${line}\n`),
    async receive() {
      const { value, done } = await lines.next()
      if (done === true) throw new Error(`${command.join(' ')} has ended`)
      return value
    },
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await gone
    },
  }
}
