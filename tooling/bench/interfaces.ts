/** `pnpm bench interfaces`: each feature of Python, Go and the command, beside the plain lock or a peer. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import type { Lockspace } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { type Compared, compared, medians, type Round } from './measure/compare.ts'
import { ROOT } from './measure/root.ts'
import { NotMeasured } from './measure/row.ts'
import { tableOf } from './measure/table.ts'
import { startEtcd } from './peers/etcd.ts'
import { startRedis } from './peers/redis.ts'
import { findProgram } from './peers/server.ts'
import { makeTempDir } from './peers/temp-dir.ts'
import { type Agent, goPairs, pythonPairs, startAgent, startPairs } from './sides/agent.ts'
import { startDaemons } from './sides/daemons.ts'
import { CLIENT_TOKEN } from './sides/tokens.ts'

/** Both times are ms per call. */
export interface FeatureCost extends Compared {
  readonly name: string
  readonly against: string
}

/** Starts one side of a comparison, which ends with the stack. */
type Side = (stack: AsyncDisposableStack) => Round | Promise<Round>
type Case = readonly [name: string, ours: Side, against: string, theirs: Side]
/** How many threads, tasks or goroutines call at once, and how many locks or markers exist already. */
type Input = { readonly lanes?: number; readonly kept?: number }

/** The calls of `calls.py` and `calls.go`. */
const CALLS: Readonly<Record<string, readonly Input[]>> = {
  lock: [{ kept: 5_000 }, { lanes: 500 }],
  queue: [{ lanes: 2 }, { lanes: 500 }],
  async: [{}, { lanes: 3_000 }],
  'async-queue': [{ lanes: 2 }, { lanes: 1_000 }],
  'async-readers': [{}, { kept: 2_000 }],
  reusable: [{}, { lanes: 200 }],
  callback: [{}, { kept: 2_000 }],
  try: [{}, { lanes: 200 }],
  'try-busy': [{ kept: 1 }, { kept: 2_000 }],
  convert: [{}, { kept: 2_000 }],
  value: [{}, { lanes: 200 }],
  range: [{}, { kept: 2_000 }],
  semaphore: [{}, { kept: 300 }, { lanes: 200 }],
  once: [{}, { kept: 300 }, { lanes: 100 }],
  'once-again': [{ kept: 1 }, { kept: 300 }],
  lead: [{}, { lanes: 100 }],
  leader: [{ kept: 1 }, { kept: 1, lanes: 100 }],
  holders: [{ kept: 1 }, { kept: 1_000 }],
}
const PYTHON_ONLY = ['async', 'async-queue', 'async-readers', 'reusable']
/** `#` stands for a new number in each call. */
const COMMANDS = [
  'run --slots 3 few true',
  'run --slots 1000 many true',
  'run --every 1d job/# true',
  'run -E 0 --every 1d job true',
  'status',
  'locks',
  'why hot',
  'show hot',
  'release --force --yes held/#',
]
const ROUNDS = 3
const PROCESSES = 1_000
const CROWD = { held: 20_000, waiters: 2_000, markers: 300 }

/** `words`: a case is measured if its name has all of them. */
export async function measureInterfaces(
  forMs: number,
  words: readonly string[],
): Promise<readonly FeatureCost[]> {
  await using daemons = await startDaemons({ transport: 'tcp' })
  const [address = ''] = daemons.addresses
  await using agent = await startAgent(address)
  const timed = timedAt(address)
  const go = lazily(() => goPairs('calls.go'))
  const cases = [
    ...programCases('python', () => pythonPairs({ file: 'calls.py' }), agent, timed),
    ...programCases('go', go, agent, timed),
    ...commandCases((await daemons.connect(1)).lockspace('default'), timed),
  ]
  const costs: FeatureCost[] = []
  for (const one of cases.filter(([name]) => words.every((word) => name.includes(word)))) {
    const [name, , against] = one
    try {
      const cost = { name, against, ...(await measureCase(one, forMs / 40)) }
      process.stderr.write(`${name}: ${cost.ratio.toFixed(1)}\n`)
      costs.push(cost)
    } catch (error) {
      if (!(error instanceof NotMeasured)) throw error
      process.stderr.write(`${name}: ${error.message}\n`)
    }
  }
  return costs
}

async function measureCase([, ours, , theirs]: Case, roundMs: number): Promise<Compared> {
  await using stack = new AsyncDisposableStack()
  const [one, other] = [await ours(stack), await theirs(stack)]
  const rounds: Compared[] = []
  while (rounds.length <= ROUNDS) rounds.push(compared(await one(roundMs), await other(roundMs)))
  // The first round warms up.
  return medians(rounds.slice(1))
}

function programCases(
  language: string,
  command: () => readonly string[],
  agent: Agent,
  timed: Timed,
): readonly Case[] {
  const calling =
    (call: string, { lanes = 1, kept = 0 }: Input = {}): Side =>
    (stack) =>
      stack.use(startPairs([...command(), call, `${lanes}`, `${kept}`], agent)).latency
  const starting =
    (variables: NodeJS.ProcessEnv): Side =>
    () =>
    () =>
      timed([...command(), 'lock', '1', '1'], variables)
  const redis: Side = async (stack) => {
    const peer = pythonPairs({ withRedis: true })
    const { port } = stack.use(await startRedis())
    return stack.use(startPairs([...peer, `${port}`], agent)).latency
  }
  const isPython = language === 'python'
  const calls = Object.entries(CALLS).filter(([call]) => isPython || !PYTHON_ONLY.includes(call))
  return [
    ...calls.flatMap(([call, inputs]) =>
      inputs.map((input): Case => {
        const name = [language, call, ...Object.entries(input).map((pair) => pair.join('='))]
        return [name.join(' '), calling(call, input), 'lock', calling('lock')]
      }),
    ),
    [`${language} start`, starting({}), 'shared agent', starting({ HOLDFAST_AGENT: agent.socket })],
    ...(isPython ? [['python lock', calling('lock'), 'redis-py', redis] as const] : []),
  ]
}

/** The crowd stays, so its cases come last. */
function commandCases(space: Lockspace, timed: Timed): readonly Case[] {
  let fresh = 0
  const running =
    (line: string, prepare?: () => Promise<unknown>): Side =>
    async () => {
      await prepare?.()
      return async () => {
        fresh += 1
        if (line.includes('held/#')) await holdUntilLost(space, `held/${fresh}`)
        return await timed(['holdfast', ...line.replace('#', `${fresh}`).split(' ')])
      }
    }
  const plain = running('run plain true')
  const flock: Side = () => {
    const command = [findProgram('flock'), join(makeTempDir(), 'plain'), 'true']
    return () => timed(command)
  }
  const etcd: Side = async (stack) => {
    const program = findProgram('etcdctl')
    const { port } = stack.use(await startEtcd())
    return () => timed([program, `--endpoints=127.0.0.1:${port}`, 'lock', 'plain', 'true'])
  }
  // With `-o` the command does not look for the processes that its job has left.
  const amongProcesses: Side = async (stack) => {
    const script = `exec 3<&0; for _ in $(seq ${PROCESSES}); do read _ <&3 & done; echo; wait`
    const shell = stack.adopt(spawn('sh', ['-c', script]), ({ stdin }) => void stdin.end())
    await once(shell.stdout, 'data')
    return await running('run -o plain true')(stack)
  }
  const few = lazily(() => gather(space, { held: 0, waiters: 1, markers: 0 }))
  const crowd = lazily(() => gather(space, CROWD))
  return [
    ['command run', plain, 'flock', flock],
    ['command run', plain, 'etcdctl lock', etcd],
    [`command run, ${PROCESSES} processes`, plain, 'run -o', amongProcesses],
    ...Object.entries({ command: few, crowded: crowd }).flatMap(([name, prepare]) =>
      COMMANDS.map((line): Case => [`${name} ${line}`, running(line, prepare), 'run', plain]),
    ),
  ]
}

/** A revocation waits for the unlock, or else for one lease. */
async function holdUntilLost(space: Lockspace, name: string): Promise<void> {
  const lock = await space.acquire(name)
  lock.signal.addEventListener('abort', () => void lock.unlock().catch(() => undefined))
}

async function gather(space: Lockspace, crowd: typeof CROWD): Promise<void> {
  for (let at = 0; at <= crowd.waiters; at += 1)
    space.enqueue({ name: 'hot', mode: 'EX', alone: true, noDeadlockWait: true })
  const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `crowd/${at}`)
  await Promise.all(names(crowd.held).map((name) => space.acquire(name)))
  await Promise.all(
    names(crowd.markers).map((name) =>
      runOnce(space, `job/${name}`, { tick: 'once' }, () => undefined),
    ),
  )
}

/** Resolves with the ms from the start of a process to its end. */
type Timed = (command: readonly string[], variables?: NodeJS.ProcessEnv) => Promise<number>

/** The processes find the built command on their `PATH`. */
function timedAt(address: string): Timed {
  const folder = makeTempDir()
  const script = `#!/bin/sh\nexec '${process.execPath}' '${join(ROOT, 'apps/cli/dist/main.js')}' "$@"\n`
  writeFileSync(join(folder, 'holdfast'), script, { mode: 0o755 })
  const common = {
    PATH: folder + delimiter + process.env['PATH'],
    PYTHONPATH: join(ROOT, 'packages/client-python/src'),
    HOLDFAST_ADDRESS: address,
    HOLDFAST_CLIENT_TOKEN: CLIENT_TOKEN,
  }
  return async ([file = '', ...args], variables) => {
    const begin = performance.now()
    const env = { ...common, ...variables }
    const ended = promisify(execFile)(file, args, { env, maxBuffer: Infinity })
    ended.child.stdin?.end()
    await ended
    return performance.now() - begin
  }
}

function lazily<Value>(make: () => Value): () => Value {
  let made: Value | undefined
  return () => (made ??= make())
}

export function interfaceTable(costs: readonly FeatureCost[]): string {
  const cells = costs.map(({ name, ours, ratio, against }) => [
    name,
    ours.toFixed(2),
    ratio.toFixed(1),
    against,
  ])
  return tableOf(['call', 'ms', 'ratio', 'to'], cells)
}
