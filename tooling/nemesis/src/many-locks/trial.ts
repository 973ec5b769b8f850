/** One of three nodes dies while a program holds many locks. This process is the bystander. */
import { fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { Command } from 'commander'
import { startNodes, type TrialNode } from './nodes.ts'

/** Long enough for the first views, for standby connections, and for a late loss to show. */
const SETTLE_MS = 3_000

type Switch = 'single' | 'full' | 'hang' | 'stop' | 'logs'

const flags = new Command('many-locks')
  .option('--locks <count>', 'how many locks the program holds', Number, 100_000)
  .option('--single', 'the program has one session, and no branches')
  .option('--may-block-ms <ms>', "the program's option mayBlockMs", Number)
  .option('--full', 'the locks have an option, so they need full records')
  .option('--hang', 'freeze the node instead of killing it')
  .option('--stop', 'stop the node gracefully instead of killing it')
  .option('--logs', "print the survivors' logs")
  .parse()
  .opts<{ locks: number; mayBlockMs?: number } & Partial<Record<Switch, true>>>()

await using parts = new AsyncDisposableStack()
const token = randomUUID()
const nodes = await startNodes(parts, token)
const [victim, ...survivors] = nodes as [TrialNode, ...TrialNode[]]
const addresses = nodes.map(({ address }) => address)
const common = { token, order: 'given', patienceMs: 60_000 } as const
// With all addresses it would take the node that starts first, which may be the victim.
const bystander = parts.use(await connect(addresses.slice(-1), { ...common, direct: false }))
await bystander.ready()
while ((await bystander.status()).members.length < nodes.length) await delay(100)
await delay(SETTLE_MS)
const space = bystander.lockspace('many')
const own = await space.acquire('bystander')

const holder = fork(new URL('holder.ts', import.meta.url))
parts.defer(() => void holder.kill('SIGKILL'))
const exited = new AbortController()
holder.on('exit', () => exited.abort(new Error('the program with the locks has exited')))
async function ask(message: object | string): Promise<unknown> {
  holder.send(message)
  return (await once(holder, 'message', { signal: exited.signal }))[0]
}
async function countMoves(): Promise<number> {
  const counts = await Promise.all(survivors.map((node) => node.metric('session_failovers_total')))
  return counts.reduce((sum, count) => sum + count)
}

const options = { ...common, direct: flags.single !== true, mayBlockMs: flags.mayBlockMs }
await ask({ addresses, count: flags.locks, options, terms: flags.full && { priority: 1 } })
await delay(SETTLE_MS)
const atVictim = await victim.metric('locks')
const movesBefore = await countMoves()
const memoryBefore = survivors.map((node) => node.memory('VmRSS'))

const gone = victim.signal((flags.hang && 'SIGSTOP') ?? (flags.stop && 'SIGTERM') ?? 'SIGKILL')
const since = performance.now()
const secondsUntil = (done: Promise<unknown>): Promise<string> =>
  done.then(() => `${((performance.now() - since) / 1_000).toFixed(1)} s`, String)
// A stopping node serves on for a while, so earlier calls would show nothing.
if (flags.stop) await gone
// The dead node was the directory node of a third of these names.
const fresh = Array.from({ length: 30 }, (_, at) => space.acquire(`new/${at}`))
const [waited, resumed] = await Promise.all([Promise.all(fresh), ask('resume')].map(secondsUntil))
await delay(SETTLE_MS)

const sample = Array.from(
  { length: Math.floor(flags.locks / 1_000) },
  (_, at) => `order/${at * 1_000}`,
)
const stolen = (await Promise.all(sample.map((name) => space.tryAcquire(name)))).filter(
  Boolean,
).length
const lost = Number(await ask('count'))
const moves = (await countMoves()) - movesBefore
const logs = survivors.flatMap(({ log }) => log)
const leases = logs.filter((line) => line.includes('"event":"authority-lost"')).length
const memory = survivors.map((node, at) => `${memoryBefore[at]} to ${node.memory('VmHWM')} MiB`)
if (flags.logs) process.stdout.write(`${logs.join('\n')}\n`)
process.stdout.write(`locks              ${flags.locks}, ${atVictim} of them through the dead node
moves              ${moves}
lost locks         ${lost}, and ${Number(!own.held)} of the bystander
free to others     ${stolen} of ${sample.length} tried
lost node leases   ${leases}
program resumed    ${resumed}
bystander's wait   ${waited}
survivors' memory  ${memory.join(', ')} at the peak
`)
process.exitCode = Number(moves > 1 || lost + stolen + leases > 0 || !own.held)
