/** Programs in other languages, which reach three daemons through an agent on a socket. */
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { compare, inMs, median, type Round } from '../measure/compare.ts'
import { latencies } from '../measure/lanes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { memoryOf } from '../measure/system.ts'
import { warmLatency } from '../measure/warm-up.ts'
import { startRedis } from '../peers/redis.ts'
import { goPairs, pythonPairs, startAgent, startPairs } from '../sides/agent.ts'
import { startDaemons } from '../sides/daemons.ts'
import { unlocking } from './client.ts'

const PROGRAMS = 100
const GROWTH_MIB = 15
const PING_MS = 250

export const agentRows: readonly Row[] = [
  {
    name: 'agent-python',
    what: 'Python through the agent, 1 in flight, median latency',
    against: 'Node.js at the same node',
    atMost: 2,
    measure: (options) => compareWithNode(pythonPairs(), options),
  },
  {
    name: 'agent-go',
    what: 'Go through the agent, 1 in flight, median latency',
    against: 'Node.js at the same node',
    atMost: 2,
    measure: (options) => compareWithNode(goPairs(), options),
  },
  {
    name: 'agent-redis-py',
    what: 'Python through the agent, 1 in flight, median latency',
    against: "redis-py's lock",
    measure: compareWithRedis,
  },
  {
    name: 'agent-memory',
    what: `growth of an agent's RSS from 1 program to ${PROGRAMS}, each with a lock`,
    against: `${GROWTH_MIB} MiB`,
    atMost: 1,
    measure: measureMemory,
  },
]

/** Both sides use one name, so they have the same master. */
async function compareWithNode(
  command: readonly string[],
  options: MeasureOptions,
): Promise<Finding> {
  const { transport, forMs } = options
  await using daemons = await startDaemons({ transport })
  await using agent = await startAgent(daemons.addresses[0] ?? '')
  await using program = startPairs(command, agent)
  const pair = unlocking((await daemons.connect(0)).lockspace('default'), { timeoutMs: 5_000 })
  const fromNode: Round = async (roundMs) => median(await latencies(pair, roundMs))
  return inMs(await compare(program.latency, fromNode, forMs, warmLatency))
}

async function compareWithRedis({ transport, forMs }: MeasureOptions): Promise<Finding> {
  const command = pythonPairs({ withRedis: true })
  await using redis = await startRedis()
  await using daemons = await startDaemons({ transport })
  await using agent = await startAgent(daemons.addresses[0] ?? '')
  await using ours = startPairs(command, agent)
  await using theirs = startPairs([...command, String(redis.port)], agent)
  return inMs(await compare(ours.latency, theirs.latency, forMs, warmLatency))
}

async function measureMemory({ transport, forMs }: MeasureOptions): Promise<Finding> {
  await using daemons = await startDaemons({ transport })
  await using agent = await startAgent(daemons.addresses[0] ?? '')
  using programs = new DisposableStack()
  const holders: Holder[] = []
  const withPrograms = async (count: number): Promise<number> => {
    while (holders.length < count)
      holders.push(programs.use(await hold(agent.socket, `lane/${holders.length}`)))
    // The garbage of the pings counts, too.
    await delay(5 * forMs)
    if (holders.some(({ isLost }) => isLost())) throw new Error('locks were lost')
    return memoryOf([agent.pid], 'Rss') / 2 ** 20
  }
  const one = await withPrograms(1)
  const many = await withPrograms(PROGRAMS)
  const detail = `${(many - one).toFixed(1)} MiB, from ${one.toFixed(0)} to ${many.toFixed(0)} MiB`
  return { ratio: (many - one) / GROWTH_MIB, detail }
}

interface Holder extends Disposable {
  isLost(): boolean
}

/** To the agent each connection is a program. Resolves with the grant. */
function hold(path: string, name: string): Promise<Holder> {
  const socket = connect(path)
  const send = (line: object): void => void socket.write(`${JSON.stringify(line)}\n`)
  const ping = (): void => send({ kind: 'ping', sent: Math.floor(performance.now()) })
  let pings: NodeJS.Timeout | undefined
  socket.on('close', () => clearInterval(pings))
  send({ kind: 'hello', version: 1, name })
  return new Promise((resolve, reject) => {
    const lines = createInterface(socket).on('error', reject)
    lines.on('close', () => reject(new Error('the agent has closed a connection')))
    lines.on('line', (text) => {
      const { kind, outcome } = JSON.parse(text) as { kind: string; outcome?: string }
      if (kind === 'hello') {
        ping()
        pings = setInterval(ping, PING_MS)
        send({ kind: 'request', call: 1, lock: 1, name, alone: true })
      } else if (outcome === 'granted') {
        resolve({ isLost: () => socket.destroyed, [Symbol.dispose]: () => void socket.destroy() })
      } else if (kind !== 'pong') socket.destroy(new Error(`the agent says ${text}`))
    })
  })
}
