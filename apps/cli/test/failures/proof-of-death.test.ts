// @module-tag extended
/** A node frees a program's locks before their lease expires only when it sees that the process has ended. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { expect, onTestFinished, test } from 'vitest'
import { REPOSITORY } from '../releases/checkout.ts'
import { SOURCE, watch } from '../support/running.ts'
import { Tunnel } from '../support/tunnel.ts'

const token = 'a-token-for-the-clients'
/** With the timing `wan` every lease outlasts this. */
const EARLY_MS = 4_000
const OWN_PIDS = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc']
const canUnshare = spawnSync('unshare', [...OWN_PIDS.slice(1), 'true']).status === 0

function start([file = '', ...args]: readonly string[]) {
  const env = { ...process.env, HOLDFAST_CLIENT_TOKEN: token }
  const running = watch(spawn(file, args, { cwd: join(REPOSITORY, 'apps/cli'), env }))
  onTestFinished(() => void running.child.kill('SIGKILL'))
  return running
}

async function startNode(): Promise<string> {
  const node = await createNode({
    name: 'n1',
    listen: { port: 0 },
    clientToken: token,
    timing: 'wan',
  })
  onTestFinished(() => node.close())
  return node.address
}

/** `within` is a command that runs the program. */
async function startHolder(address: string, { within = [], ...options } = {}) {
  const code = `import { connect } from '@holdfast/client'
    const cluster = await connect('${address}', ${JSON.stringify({ token, ...options })})
    const lock = await cluster.lockspace('a').acquire('job')
    console.log('pid', process.pid, 'holds')
    process.stdin.on('data', async () => {
      await cluster.lockspace('a').request('other', () => undefined)
      console.log('held', lock.held)
    })`
  const holder = start([...within, process.execPath, SOURCE, '--input-type=module', '-e', code])
  await holder.said('holds')
  return { ...holder, pid: Number(/pid (\d+)/.exec(holder.stdout())?.[1]) }
}

/** `isEarly` tells whether the lock comes long before any lease has expired. */
async function startRival(address: string) {
  const cluster = await connect(address, { token })
  onTestFinished(() => cluster.close())
  await cluster.ready()
  const granted = cluster
    .lockspace('a')
    .acquire('job')
    .then(
      () => true,
      () => false,
    )
  return { granted, isEarly: () => Promise.race([granted, delay(EARLY_MS, false)]) }
}

/** Resets the connections of a process to this node. Returns false where the system cannot. */
function reset(pid: number, address: string): boolean {
  const toNode = ['dst', `127.0.0.1:${new URL(address).port}`]
  const own = execFileSync('ss', ['-Htnp', ...toNode], { encoding: 'utf8' })
  const sources = own.split('\n').filter((line) => line.includes(`pid=${pid},`))
  return sources.some((line) => {
    const words = ['-HKtn', ...toNode, 'src', line.split(/\s+/)[3] ?? '']
    return spawnSync('ss', words, { encoding: 'utf8' }).stdout !== ''
  })
}

async function expectKept(holder, rival): Promise<void> {
  expect(await rival.isEarly()).toBe(false)
  holder.child.stdin.write('\n')
  await holder.said('held ')
  expect(holder.stdout()).toContain('held true')
}

/** The holder is stopped meanwhile, so that no quick failover can save its lock. */
async function cutWhileStopped(holder, cut: () => void): Promise<void> {
  holder.child.kill('SIGSTOP')
  cut()
  await delay(500)
  holder.child.kill('SIGCONT')
}

test('a killed program frees its lock at once', async () => {
  const address = await startNode()
  const holder = await startHolder(address)
  const rival = await startRival(address)
  holder.child.kill('SIGKILL')
  expect(await rival.isEarly()).toBe(true)
})

test.runIf(process.platform === 'linux')('also before its parent has reaped it', async () => {
  const address = await startNode()
  const within = ['sh', '-c', 'exec 3<&0; "$@" <&3 & exec sleep 600', 'sh']
  const { pid } = await startHolder(address, { within })
  const rival = await startRival(address)
  process.kill(pid, 'SIGKILL')
  expect(await rival.isEarly()).toBe(true)
  expect(readFileSync(`/proc/${pid}/status`, 'utf8')).toContain('zombie')
})

test('also when it dies after its connection has ended', async () => {
  const address = await startNode()
  using relay = await Tunnel.open(address)
  const holder = await startHolder(relay.address)
  const rival = await startRival(address)
  relay.close()
  await delay(100)
  holder.child.kill('SIGKILL')
  expect(await rival.isEarly()).toBe(true)
})

test.for([
  ['has given outliveMs', { outliveMs: 10_000 }],
  ['has another PID namespace', { within: OWN_PIDS }],
])(
  'the lease is waited out if a killed program %s',
  { tags: 'slow' },
  async ([, options], { skip }) => {
    skip('within' in options && !canUnshare, 'needs the right to make a PID namespace')
    const address = await startNode()
    const holder = await startHolder(address, options)
    const rival = await startRival(address)
    holder.child.kill('SIGKILL')
    expect([await rival.isEarly(), await rival.granted]).toEqual([false, true])
  },
)

test.for([{}, { outliveMs: 0 }])(
  'a live program keeps its lock when a relay drops it: %o',
  async (options) => {
    const address = await startNode()
    using relay = await Tunnel.open(address)
    const holder = await startHolder(relay.address, options)
    const rival = await startRival(address)
    await cutWhileStopped(holder, () => expect(relay.cut()).toBeGreaterThan(0))
    await expectKept(holder, rival)
  },
)

test.runIf(spawnSync('ss', ['-V']).status === 0)(
  'and when its direct connection is reset',
  async ({ skip }) => {
    const address = await startNode()
    const holder = await startHolder(address)
    const rival = await startRival(address)
    await cutWhileStopped(holder, () =>
      skip(!reset(holder.pid, address), 'ss -K has no effect here'),
    )
    await expectKept(holder, rival)
  },
)
