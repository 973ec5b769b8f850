// @module-tag extended
/** A program that blocks its event loop keeps its locks meanwhile. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { type Cluster, connect } from '@holdfast/client'
import { TIMING_WAN } from '@holdfast/membership'
import { afterAll, beforeAll, test } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'
import type { BlockingOrder, BlockingReport } from '../support/blocking-program.ts'

const token = 'a-token-for-the-clients'
const file = fileURLToPath(new URL('../support/blocking-program.ts', import.meta.url))
/** So long a silent program relies on its locks at most. On a busy machine a test may stall for some of it. */
const promiseMs = 6_000
/** Longer than a test may take. A program that loses its lock ends its block. */
const LONG_MS = 660_000
let node: Node
let cluster: Cluster

beforeAll(async () => {
  const timing = { ...TIMING_WAN, promiseMs }
  node = await createNode({ name: 'n1', listen: { port: 0 }, clientToken: token, timing })
  cluster = await connect(node.address, { token })
})
afterAll(async () => {
  await cluster.close()
  await node.close()
})

/** A program that has a lock and blocks, while somebody else waits for the lock. */
interface Blocked {
  readonly program: ChildProcess
  /** What the program says after the block. */
  report(): Promise<BlockingReport>
  readonly exit: Promise<unknown>
  /** The wall-clock time at which the other one got the lock. */
  readonly handedOn: Promise<number>
}

async function block(order: Omit<BlockingOrder, 'address' | 'token'>): Promise<Blocked> {
  const words = JSON.stringify({ ...order, address: node.address, token })
  const program = spawn(process.execPath, ['--conditions=@holdfast/source', file, words], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exit = once(program, 'exit')
  const lines = createInterface(program.stdout)[Symbol.asyncIterator]()
  await lines.next()
  const next = cluster.lockspace('s').acquire(order.name)
  return {
    program,
    report: async () => JSON.parse((await lines.next()).value ?? ''),
    exit,
    handedOn: next.then(() => Date.now()),
  }
}

/** The session of the program of that name. */
async function sessionOf(name: string): Promise<string> {
  for await (const { node: at, session, program } of cluster.sessions()) {
    if (program?.name === name) return `${at}/${session}`
  }
  throw new Error(`${name} has no session`)
}

test.concurrent('a program that blocks for longer than a promise lasts keeps its locks, and ends by itself', {
  tags: 'slow',
}, async ({ expect }) => {
  const blocked = await block({ name: 'long', blockMs: promiseMs + 2_000 })
  const { at, ...report } = await blocked.report()
  expect(report).toEqual({ held: true, heldLater: true })
  expect(await blocked.handedOn).toBeGreaterThan(at)
  expect(await blocked.exit).toEqual([0, null])
})

test.concurrent.for<[string, number]>([
  ['a program that may not block', 0],
  ['a program that hangs for longer than it may', 2_000],
])('%s loses its locks, and reads why', async ([name, mayBlockMs], { expect }) => {
  const blocked = await block({ name, mayBlockMs, blockMs: LONG_MS })
  await blocked.handedOn
  const report = await blocked.report()
  expect(report).toMatchObject({ held: false, reason: 'stalled' })
  expect(report.message).toMatch(/this program stalled, and sent no keepalive for \d+\.\d s/)
})

test.concurrent('a program that is stopped loses its locks, and reads why', {
  tags: 'slow',
}, async ({ expect }) => {
  const blocked = await block({ name: 'stopped', blockMs: LONG_MS })
  blocked.program.kill('SIGSTOP')
  await blocked.handedOn
  blocked.program.kill('SIGCONT')
  expect(await blocked.report()).toMatchObject({ held: false, reason: 'stalled' })
})

test.concurrent('a session that an operator ends during a block is no standstill', async ({
  expect,
}) => {
  const blocked = await block({ name: 'revoked', blockMs: LONG_MS })
  const session = await sessionOf('revoked')
  await cluster.revoke(session, 'the test wants it')
  await blocked.handedOn
  const report = await blocked.report()
  expect(report).toMatchObject({ held: false, reason: 'revoked' })
  expect(report.message).toContain('the test wants it')
})

test.concurrent('the locks of a program that is killed during a block are free soon', async ({
  expect,
}) => {
  const blocked = await block({ name: 'killed', blockMs: LONG_MS })
  blocked.program.kill('SIGKILL')
  await expect(blocked.handedOn).resolves.toBeGreaterThan(0)
})

test.concurrent.for([
  { name: 'a flag', flags: ['--inspect-wait=0'], options: '' },
  { name: 'NODE_OPTIONS', flags: [], options: '--inspect-wait=0' },
])(
  'the thread does not wait for the debugger of $name',
  async ({ name, flags, options }, { expect }) => {
    const order = { address: node.address, token, name, blockMs: 0 }
    const args = [...flags, '--conditions=@holdfast/source', file, JSON.stringify(order)]
    const program = spawn(process.execPath, args, {
      env: { ...process.env, NODE_OPTIONS: options },
    })
    const [invitation] = await once(createInterface(program.stderr), 'line')
    const inspector = new WebSocket(/ws:\S+/.exec(invitation)?.[0] ?? '')
    await once(inspector, 'open')
    inspector.send(JSON.stringify({ id: 1, method: 'Runtime.runIfWaitingForDebugger' }))
    expect(await once(createInterface(program.stdout), 'line')).toEqual(['"blocked"'])
    inspector.close()
    program.kill()
  },
)

test.concurrent('a program that `node` gets as a text has a thread, which does not run its preloads', async ({
  expect,
}) => {
  const text = `import { connect } from '@holdfast/client'
    await using cluster = await connect('${node.address}', { token: '${token}' })
    await cluster.lockspace('s').request('text', () => new Promise((end) => setTimeout(end, 500)))`
  const preload = fileURLToPath(new URL('./preload.cjs', import.meta.url))
  const words = ['--conditions=@holdfast/source', '-r', preload, '--input-type=module', '-e', text]
  const { stdout } = await promisify(execFile)(process.execPath, words, {
    cwd: import.meta.dirname,
    env: { ...process.env, NODE_OPTIONS: `--require ${JSON.stringify(preload)}` },
  })
  expect(stdout).toBe('preloaded\n')
})
