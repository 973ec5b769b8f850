/** One of three nodes dies while a program holds many locks. This process is the bystander. */
import { fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, LockDeniedError } from '@holdfast/client'
import { Command, Option } from 'commander'
import { LOCKSPACE } from '../processes/access-file.ts'
import { startNodes, type TrialNode } from './nodes.ts'
import { lockerOf, SHAPES, type Shape } from './shapes.ts'

/** Long enough for the first views, and for a late loss to show. */
const SETTLE_MS = 3_000
/** The bystander asks for new names this often. */
const ROUND_MS = 500

type Switch = 'single' | 'full' | 'hang' | 'stop' | 'roll' | 'logs'

const flags = new Command('many-locks')
  .option('--locks <count>', 'how many locks the program holds', Number, 100_000)
  .option('--single', 'the program opens no links')
  .option('--may-block-ms <ms>', "the program's option mayBlockMs", Number)
  .option('--full', 'the locks have an option, so they need full records')
  .addOption(new Option('--shape <shape>', 'what it locks').choices(SHAPES).default('names'))
  .option('--hang', 'freeze the node instead of killing it')
  .option('--stop', 'stop the node gracefully instead of killing it')
  .option('--roll', 'restart all three nodes, one after another')
  .option('--logs', "print the nodes' logs")
  .parse()
  .opts<{ locks: number; shape: Shape; mayBlockMs?: number } & Partial<Record<Switch, true>>>()

await using parts = new AsyncDisposableStack()
const token = randomUUID()
const nodes = await startNodes(parts, token, flags.logs === true)
const [victim, ...survivors] = nodes as [TrialNode, ...TrialNode[]]
const addresses = nodes.map(({ address }) => address)
const common = { token, order: 'given', patienceMs: 60_000 } as const
async function untilComplete({ address }: TrialNode): Promise<void> {
  await using probe = await connect([address], common)
  await probe.ready()
  while ((await probe.status()).members.length < nodes.length) await delay(100)
  await delay(SETTLE_MS)
}
// Otherwise the bystander would take the node that starts first, which may be the victim.
await untilComplete(victim)
const bystander = parts.use(await connect(addresses.toReversed(), { ...common, direct: false }))
const space = bystander.lockspace(LOCKSPACE)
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
const { locks: count, shape } = flags
await ask({ addresses, count, shape, options, terms: flags.full && { priority: 1 } })
await delay(SETTLE_MS)
const atVictim = await victim.metric('locks')
const movesBefore = await countMoves()
const memoryBefore = survivors.map((node) => node.memory('VmRSS'))

async function restartAll(): Promise<void> {
  for (const node of nodes) {
    await node.signal('SIGTERM')
    node.startAgain()
    await untilComplete(node)
  }
}

/** For each round of 30 new names, how long its grants took in ms, in rising order. */
const rounds: Promise<number[]>[] = []
function askForNewNames(): void {
  const start = performance.now()
  // The dead node was the directory node of a third of these names.
  const waits = Array.from({ length: 30 }, async (_, at) => {
    await space.acquire(`new/${rounds.length}/${at}`)
    return performance.now() - start
  })
  rounds.push(Promise.all(waits).then((all) => all.sort((a, b) => a - b)))
}

const signal = (flags.hang && 'SIGSTOP') ?? (flags.stop && 'SIGTERM') ?? 'SIGKILL'
const gone = flags.roll ? restartAll() : victim.signal(signal)
const since = performance.now()
const inSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
askForNewNames()
const asking = setInterval(askForNewNames, ROUND_MS).unref()
if (flags.stop || flags.roll) await gone
const resumed = await ask('resume').then(() => inSeconds(performance.now() - since), String)
await delay(SETTLE_MS)
clearInterval(asking)
const waited = await Promise.all(rounds).then((all) => {
  const longest = (count: number) => inSeconds(Math.max(...all.map((one) => one[count - 1] ?? 0)))
  return `${longest(30)} for all names of a round, ${longest(12)} for the first 12`
}, String)

const tryLock = await lockerOf(space, shape, { noQueue: true })
const sample = Array.from({ length: Math.floor(count / 1_000) }, (_, at) =>
  tryLock(at * 1_000).catch((error) => (LockDeniedError.is(error) ? false : Promise.reject(error))),
)
const stolen = (await Promise.all(sample)).filter(Boolean).length
const lost = Number(await ask('count'))
// A restart resets the count.
const moves = flags.roll ? undefined : (await countMoves()) - movesBefore
const logs = survivors.flatMap(({ log }) => log)
const leases = logs.filter((line) => line.includes('"event":"authority-lost"')).length
const memory = survivors.map((node, at) => `${memoryBefore[at]} to ${node.memory('VmHWM')} MiB`)
process.stdout.write(`locks              ${flags.locks}, ${atVictim} of them through the dead node
moves              ${moves ?? 'not counted'}
lost locks         ${lost}, and ${Number(!own.held)} of the bystander
free to others     ${stolen} of ${sample.length} tried
lost node leases   ${leases}
program resumed    ${resumed}
bystander's wait   ${waited}
survivors' memory  ${memory.join(', ')} at the peak
`)
process.exitCode = Number((moves ?? 0) > 1 || lost + stolen + leases > 0 || !own.held)
