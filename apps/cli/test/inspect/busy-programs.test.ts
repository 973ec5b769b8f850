// @module-tag extended
/** The commands and the log treat a program with links as one. */
import { setTimeout as delay } from 'node:timers/promises'
import { connect, handOver } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { createNode, type Node } from '@holdfast/node'
import { clientLimits, createRoutedSession } from '@holdfast/session/internal'
import { afterAll, afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { deadlock } from '../support/deadlock.ts'
import { holdfast } from '../support/in-process.ts'

const token = 'a-token-for-the-clients'
const timing = {
  heartbeatMs: 1_000,
  suspectMs: 5_000,
  // `end-session` waits out the lease of a deaf program.
  promiseMs: 12_000,
  rho: 0.002,
  guardMs: 100,
  electionMs: 3_000,
  batchMs: 100,
  installMs: 5_000,
  retryMs: 200,
  notesMs: 10_000,
}
const patient = { timing, limits: { sessionLeaseMs: 120_000 } }
const nodes: Node[] = []
const events: object[] = []
const onEvent = (event: object): void => void events.push(event)
for (const name of ['n1', 'n2', 'n3']) {
  const peers = nodes.map(({ name: node, address }) => ({ node, address }))
  const tokens = { clientToken: token, peerToken: 'a-token-for-the-nodes' }
  const joining = { peers, join: peers.length > 0, quickStart: true, onEvent }
  nodes.push(await createNode({ name, listen: { port: 0 }, ...patient, ...tokens, ...joining }))
  await using own = await nodes.at(-1).connect()
  await own.ready()
}
Object.assign(process.env, { HOLDFAST_ADDRESS: nodes[0].address, HOLDFAST_CLIENT_TOKEN: token })
afterAll(() => Promise.all(nodes.map((node) => node.close())))
afterEach(() => void vi.restoreAllMocks())

let last = 0

/** A program with its home at n1. `holdAt` takes a new lock at that node. */
async function busyProgram(name: string) {
  const cluster = await connect(nodes[0].address, { token, name })
  onTestFinished(() => cluster.close())
  const space = cluster.lockspace('default')
  const holdAt = async (node: string) => {
    for (;;) {
      last += 1
      const lock = await space.acquire(`name-${last}`)
      if (lock.handle.session.startsWith(node)) return lock
      await lock.unlock()
    }
  }
  for (const node of ['n2', 'n3']) await (await holdAt(node)).unlock()
  return { cluster, space, holdAt }
}

/** From now on no program hears that an operator takes its locks. */
function deafen(): void {
  const first = 1
  const sessions = Object.getPrototypeOf(createRoutedSession({ limits: clientLimits(), first }))
  const { handle } = sessions
  vi.spyOn(sessions, 'handle').mockImplementation(function (input, now) {
    const { kind, reason } = input.event ?? {}
    if (kind !== 'revoking' && reason !== 'revoked') handle.call(this, input, now)
  })
}

test('`why` knows that the holder on a link is connected', async () => {
  const { name } = await (await busyProgram('one')).holdAt('n3')
  expect((await holdfast('why', name)).stdout).toMatch(/waits for no lock/)
})

test('`why` and `status` find a circle over several links', async () => {
  const [one, other] = [await busyProgram('one'), await busyProgram('other')]
  const [x, y] = [await one.holdAt('n2'), await other.holdAt('n3')]
  await Promise.all([x.unlock(), y.unlock()])
  await deadlock([one.space, x.name], [other.space, y.name])
  await delay(100)
  const [why, status] = [await holdfast('why', x.name), await holdfast('status')]
  expect.soft(why.stdout).toMatch(/one .* waits itself.*other .* waits itself.*This is a cycle/s)
  expect(status.stdout + status.stderr).toMatch(/wait for each other in a cycle/)
})

test('`release` does not end a silent program that has locks on another link', async () => {
  const { holdAt } = await busyProgram('silent')
  await using operator = await nodes[0].connect()
  const [taken, other] = [await holdAt('n2'), await holdAt('n3')]
  deafen()
  const releasing = holdfast('release', taken.name, '--force', '--yes')
  await delay(13_000)
  const sessions = await Array.fromAsync(operator.sessions())
  expect(sessions.map(({ program }) => program.name)).toContain('silent')
  await taken.unlock()
  expect((await releasing).stderr).toContain(`also holds or wants default/${other.name}`)
})

test.each(['its id', 'a link'])('`end-session` by %s waits for all links', async (how) => {
  const { cluster, holdAt } = await busyProgram(how)
  const [near, far] = [await holdAt('n2'), await holdAt('n3')]
  const { id } = (await Array.fromAsync(cluster.sessions())).find((one) => one.program.name === how)
  deafen()
  const target = how === 'its id' ? id : far.handle.session
  const { code, stderr } = await holdfast('end-session', target, '--yes')
  expect((await holdfast('locks', '--wide')).stdout).not.toContain(near.name)
  expect([code, stderr]).toEqual([0, expect.stringMatching(`which loses .*${near.name}`)])
})

test('the log has one session for a program, and none for its links', async () => {
  const { cluster } = await busyProgram('logged')
  const { id } = (await Array.fromAsync(cluster.sessions())).find(({ branches }) => branches)
  const opened = events.filter(
    (one) => one.kind === 'session-opened' && one.client.startsWith('logged'),
  )
  expect(opened).toMatchObject([{ id }])
})

test('`why` tells the reservation of a ticket from that of a marker', async () => {
  const cluster = await connect(nodes[0].address, { token })
  const space = cluster.lockspace('default')
  await handOver(await space.acquire('parcel'))
  await runOnce(space, 'nightly', () => 1, { atLeastMs: 600_000 })
  await cluster.close()
  const why = async (name: string) => (await holdfast('why', name)).stdout
  await expect.poll(() => why('parcel')).toContain('held by a hand-over ticket')
  await expect.poll(() => why('nightly')).toContain('The job last ran at')
})
