/** Programs in other languages, which reach three daemons through an agent on a socket. */
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { type Client, type Side, timeSides } from '../measure/baselines.ts'
import { inMs } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { memoryOf } from '../measure/system.ts'
import { compareVariants, latencyOf } from '../measure/variants.ts'
import { startRedis } from '../peers/redis.ts'
import { goPairs, type PairsProgram, pythonPairs, startAgent, startPairs } from '../sides/agent.ts'
import { startDaemons } from '../sides/daemons.ts'
import { unlocking } from '../sides/holdfast.ts'
import { medianTimes } from './sides.ts'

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
  return inMs(await compareVariants(program.latency, latencyOf(pair), forMs))
}

async function compareWithRedis({ transport, forMs }: MeasureOptions): Promise<Finding> {
  const command = pythonPairs({ withRedis: true })
  const holdfast: Side = async (parts) => {
    const { addresses } = parts.use(await startDaemons({ transport }))
    const agent = parts.use(await startAgent(addresses[0] ?? ''))
    return [clientOf(parts.use(startPairs(command, agent)))]
  }
  const redis: Side = async (parts) => {
    const { port } = parts.use(await startRedis())
    return [clientOf(parts.use(startPairs([...command, String(port)])))]
  }
  return medianTimes(...(await timeSides([holdfast, redis], { load: 'latency', forMs })))
}

/** Such a program reports only its median, and rests between samples. */
function clientOf({ latency }: PairsProgram): Client {
  return {
    async sample(_, ms) {
      const pairMs = await latency(ms)
      return { count: ms / pairMs, ms, times: [pairMs], lost: 0 }
    },
  }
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
