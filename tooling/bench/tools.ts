/** `pnpm bench tools`: what the operator's commands and the console cost on a crowded node, in CPU time and bytes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer, connect as dial } from 'node:net'
import { join } from 'node:path'
import { pipeline, type Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { connect, type Lockspace } from '@holdfast/client'
import { startConsole } from '@holdfast/console'
import { ROOT } from './measure/root.ts'
import { tableOf } from './measure/table.ts'
import { type BenchChild, startChild } from './sides/start-child.ts'
import { CLIENT_TOKEN } from './sides/tokens.ts'

export interface ToolCost {
  readonly crowd: string
  readonly tool: string
  readonly nodeMs: number
  /** With the start of its process. The console runs in the benchmark's. */
  readonly toolMs: number
  /** From the node to the tool. */
  readonly received: number
  readonly printed: number
}

type Call = Parameters<Lockspace['enqueue']>[0]
type Use = Pick<ToolCost, 'toolMs' | 'printed'>

interface Crowd {
  readonly name: string
  readonly holders: number
  readonly waiters: number
  callOf(at: number): Call
}

const PER_SESSION = 50_000
const AT_ONCE = 1_000
const COMMANDS = [
  'status',
  'why bench/hot',
  'show bench/hot',
  'locks',
  'locks --resource bench/hot',
]
const REPORT_CPU =
  'data:text/javascript,import{writeSync}from"node:fs";process.on("exit",()=>writeSync(3,JSON.stringify(process.cpuUsage())))'

/** The node's own deadlock search would count as the cost of a tool. */
const whole = (): Call => ({ name: 'hot', mode: 'EX', alone: true, noDeadlockWait: true })
const ranged = (at: number): Call => ({ ...whole(), range: { start: BigInt(at), end: BigInt(at) } })

/** `chosen`: the numbers of the crowds, from 0. Empty for all. */
export async function measureTools(
  scale: number,
  chosen: readonly string[],
): Promise<readonly ToolCost[]> {
  const [calls = 0, ranges = 0, few = 0] = [500_000, 120_000, 20_000].map((n) =>
    Math.ceil(n * scale),
  )
  const crowds: readonly Crowd[] = [
    { name: '1 waiter', holders: 1, waiters: 1, callOf: whole },
    { name: `${few} waiters`, holders: 1, waiters: few, callOf: whole },
    { name: `${calls} waiters`, holders: 1, waiters: calls, callOf: whole },
    { name: `${ranges} ranges`, holders: ranges, waiters: ranges, callOf: ranged },
  ]
  const costs: ToolCost[] = []
  for (const crowd of crowds.filter((_, at) => chosen.length === 0 || chosen.includes(`${at}`)))
    costs.push(...(await measureCrowd(crowd)))
  return costs
}

async function measureCrowd(crowd: Crowd): Promise<readonly ToolCost[]> {
  await using stack = new AsyncDisposableStack()
  const node = startChild('node')
  // The node ends first, so that nobody unlocks one by one.
  await using _ = node
  const address = await node.receive()
  const open = async () => stack.use(await connect(address, { token: CLIENT_TOKEN, patienceMs: 0 }))
  for (const count of [crowd.holders, crowd.waiters]) {
    let space = (await open()).lockspace('bench')
    for (let at = 1; at <= count; at += 1) {
      space.enqueue(crowd.callOf(at))
      if (at % AT_ONCE === 0 || at === count)
        await space.tryAcquire('barrier', { mode: 'NL' }).then((lock) => lock?.unlock())
      if (at % PER_SESSION === 0 && at < count) space = (await open()).lockspace('bench')
    }
  }
  const meter = stack.use(await startMeter(address, node))
  const costs = [await meter.cost('console', () => readConsole(meter.address, crowd))]
  for (const line of COMMANDS)
    costs.push(await meter.cost(line, () => runCommand(line.split(' '), meter.address)))
  const long = ['why', 'a/'.repeat(20_000)]
  if (crowd.waiters === 1)
    costs.push(await meter.cost('why, 40,000 bytes', () => runCommand(long, meter.address)))
  return costs.map((cost) => ({ crowd: crowd.name, ...cost }))
}

/** A relay that counts the node's bytes. */
async function startMeter(target: string, node: BenchChild) {
  let bytes = 0
  const server = createServer((near) => {
    const far = dial(Number(new URL(target).port), '127.0.0.1')
    pipeline(near, far, near, () => far.destroy())
    far.on('data', ({ length }) => {
      bytes += length
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    address: `ws://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async cost(tool: string, run: () => Promise<Use>): Promise<Omit<ToolCost, 'crowd'>> {
      const [cpuBefore, bytesBefore] = [await node.cpuMs(), bytes]
      const use = await run()
      return {
        tool,
        ...use,
        nodeMs: (await node.cpuMs()) - cpuBefore,
        received: bytes - bytesBefore,
      }
    },
    [Symbol.dispose]: () => void server.close(),
  }
}

/** On a screen of 24 lines. */
async function runCommand(words: readonly string[], address: string): Promise<Use> {
  const flags = ['--conditions=@holdfast/source', '--import', REPORT_CPU]
  const child = spawn(process.execPath, [...flags, join(ROOT, 'apps/cli/src/main.ts'), ...words], {
    stdio: ['ignore', 'pipe', 'inherit', 'pipe'],
    env: {
      ...process.env,
      HOLDFAST_ADDRESS: address,
      HOLDFAST_CLIENT_TOKEN: CLIENT_TOKEN,
      LINES: '24',
    },
  })
  const read = (fd: number): Promise<string> => text(child.stdio[fd] as Readable)
  const [printed, cpu, [code]] = await Promise.all([read(1), read(3), once(child, 'exit')])
  if (code !== 0 || !/bench\/hot|^Nothing blocks/.test(printed))
    throw new Error(`${words[0]} has failed: ${printed}`)
  return { toolMs: inMs(JSON.parse(cpu) as NodeJS.CpuUsage), printed: Buffer.byteLength(printed) }
}

/** The requests of a page that opens, until it has all its answers. */
async function readConsole(address: string, { waiters }: Crowd): Promise<Use> {
  const before = process.cpuUsage()
  await using cluster = await connect(address, { token: CLIENT_TOKEN })
  await using served = await startConsole({ cluster })
  const expected = {
    state: `"waiting":${waiters},"longestWaitMs"`,
    chain: '"arrows"',
    locks: 'bench/hot',
  }
  let printed = 0
  for (const [path, wanted] of Object.entries(expected)) {
    let answer = ''
    for (let tries = 0; !answer.includes(wanted); tries += 1) {
      if (tries === 300) throw new Error(`the page did not get its ${path}: ${answer.slice(-200)}`)
      if (tries > 0) await new Promise((resolve) => setTimeout(resolve, 100))
      // On a busy machine, an idle connection may time out just as it is used again.
      const response = await fetch(served.address + path, { headers: { connection: 'close' } })
      answer = await response.text()
    }
    printed += Buffer.byteLength(answer)
  }
  return { toolMs: inMs(process.cpuUsage(before)), printed }
}

function inMs({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1_000
}

export function toolTable(costs: readonly ToolCost[]): string {
  const cells = costs.map(({ crowd, tool, nodeMs, toolMs, received, printed }) => [
    crowd,
    tool,
    ...[nodeMs, toolMs].map((ms) => ms.toFixed(0)),
    ...[received, printed].map((bytes) => (bytes / 1_000).toFixed(1)),
  ])
  return tableOf(
    ['one name with', 'tool', 'node, ms', 'tool, ms', 'received, kB', 'shown, kB'],
    cells,
  )
}
