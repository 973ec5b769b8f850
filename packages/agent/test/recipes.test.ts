// @module-tag extended
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { timeoutClock } from '@holdfast/client/internal'
import { leaderElection, runOnce, semaphore } from '@holdfast/client/recipes'
import { createNode } from '@holdfast/node'
import { afterAll, expect, test, vi } from 'vitest'
import { createAgent } from '../src/index.ts'
import { programOf } from './program.ts'

const token = 'a-token-for-this-test-only'
const node = await createNode({
  name: 'n1',
  listen: { port: 0 },
  quickStart: true,
  clientToken: token,
})
const cluster = await node.connect()
const space = cluster.lockspace('default')
const newAgent = () => createAgent({ addresses: [node.address], token })
const agent = newAgent()
afterAll(async () => {
  await agent.close({ drainMs: 0 })
  await cluster.close()
  await node.close()
})

const locksOf = (search) => Array.fromAsync(cluster.locks({ filter: { search } }))
const ends = async (call, outcome) => expect(await call).toMatchObject({ outcome })
const job = (name, more = {}) => ({ lock: 1, name, atLeastMs: 60_000, dueAt: Date.now(), ...more })

test('a semaphore is shared with Node.js, beside plain locks', { tags: 'slow' }, async () => {
  const { call } = await programOf(agent)
  const [pool, slot] = [semaphore(space, 'pöol', { slots: 3 }), { name: 'pöol', slots: 3 }]
  await ends(call('slot', { ...slot, lock: 1, weight: 2 }), 'granted')
  for (let lock = 10; lock < 30; lock += 1)
    await ends(call('request', { lock, name: `${lock}` }), 'granted')
  const third = await pool.acquire()
  expect(await pool.tryAcquire()).toBeUndefined()
  await ends(call('slot', { ...slot, lock: 2, noQueue: true }), 'denied')
  await ends(call('slot', { ...slot, lock: 2, timeoutMs: 20 }), 'timed-out')
  const withdrawn = call('slot', { ...slot, lock: 2 })
  await ends(call('unlock', { lock: 2 }), 'unlocked')
  await ends(withdrawn, 'unlocked')
  await ends(call('cancel', { lock: 1 }), 'nothing-to-cancel')
  for (const [kind, fields] of [
    ['slot', { ...slot, lock: 2, weight: 4 }],
    ['slot', { ...slot, lock: 2, slots: 0 }],
    ['convert', { lock: 1, mode: 'NL' }],
    ['unlock', { lock: 1, orphan: true }],
    ['unlock', { lock: 10, done: true }],
    ['request', { lock: 2, name: 'a', parent: 1 }],
    ['lead', { lock: 2, name: 'a', about: 'x'.repeat(2_000) }],
  ])
    await ends(call(kind, fields), 'refused')
  await ends(call('unlock', { lock: 1 }), 'unlocked')
  await third.unlock()
  await expect.poll(() => locksOf('pöol')).toEqual([])
})

test('leaders and followers see those of Node.js, and who holds a lock', {
  tags: 'slow',
}, async () => {
  const [leader, { call, all }] = [await programOf(agent, 'go'), await programOf(agent)]
  const [name, election] = ['boss', leaderElection(space, 'boss')]
  expect(await call('leader', { name })).toEqual({ kind: 'completion', call: 0, outcome: 'done' })
  await ends(call('leader', { name, known: '0', timeoutMs: 20 }), 'timed-out')
  const withdrawn = call('leader', { name, known: '0', lock: 1 })
  await ends(call('cancel', { lock: 1 }), 'cancelled')
  await ends(withdrawn, 'cancelled')
  const first = call('leader', { name, known: '0', lock: 1 })
  const { token } = await leader.call('lead', { lock: 1, name, about: 'here' })
  expect(await first).toMatchObject({ token, about: 'here' })
  expect(await election.leader()).toEqual({ token: BigInt(token), about: 'here' })
  expect(await call('holders', { name })).toMatchObject({ count: 1 })
  expect(all('holder')).toMatchObject([{ mode: 'PW', name: 'go', pid: 7 }])
  leader.die()
  expect(await call('leader', { name, known: token })).not.toHaveProperty('token')
  expect(await election.lead('js', () => call('leader', { name }))).toMatchObject({ about: 'js' })
})

test('a job runs once, also when its program exits', { tags: 'slow' }, async () => {
  const [one, other] = [await programOf(agent), await programOf(agent)]
  await ends(one.call('run-once', job('nightly')), 'granted')
  await ends(one.call('unlock', { lock: 1, done: true }), 'unlocked')
  one.die()
  await (await space.acquire('nightly')).unlock()
  expect(await runOnce(space, 'nightly', { atLeastMs: 60_000 }, () => 1)).toBe(false)
  await ends(other.call('run-once', job('nightly')), 'denied')
  await ends(other.call('run-once', job('late', { dueAt: 1 })), 'timed-out')
})

test('a job runs once for its period or tick, in any language', async () => {
  const [{ call }, dueAt] = [await programOf(agent), Date.now()]
  for (const [at, once] of [{ everyMs: 60_000, dueAt }, { tick: '2027-01' }].entries()) {
    await ends(call('run-once', { lock: 1 + at, name: 'named', ...once }), 'granted')
    await ends(call('unlock', { lock: 1 + at, done: true }), 'unlocked')
    expect(await runOnce(space, 'named', once, () => 1)).toBe(false)
  }
  await ends(call('run-once', { lock: 3, name: 'named', everyMs: 1, tick: 'a' }), 'refused')
})

test('a run that is unused stays open, and a skipped one says why', { tags: 'slow' }, async () => {
  const [{ call }, at] = [await programOf(agent), 1_800_000_000_000]
  const run = (lock, time) => call('run-once', { lock, name: 'planned', tick: `${time}` })
  await ends(run(1, at), 'granted')
  const reason = expect.stringContaining('is skipped')
  expect(await run(2, at + 1)).toMatchObject({ outcome: 'denied', code: 'busy', reason })
  expect(await run(3, at)).not.toHaveProperty('code')
  await ends(call('unlock', { lock: 1, unused: true }), 'unlocked')
  expect(await runOnce(space, 'planned', { tick: at }, () => 1)).toBe(true)
})

test.for([true, false])('only a job that is not done is taken over: done %s', async (done) => {
  const [{ call }, name] = [await programOf(agent), `job-${done}`]
  const options = { atLeastMs: 0, takeOver: true }
  await ends(call('run-once', job(name, options)), 'granted')
  const second = runOnce(space, name, options, () => 1)
  await expect.poll(async () => (await locksOf(name)).some((lock) => lock.wanted)).toBe(true)
  await ends(call('unlock', { lock: 1, done }), 'unlocked')
  expect(await second).toBe(!done)
})

const GRANTS = [
  ['slot', { slots: 2, weight: 2 }],
  ['lead', {}],
  ['run-once', { atLeastMs: 0, dueAt: 0 }],
]

test.concurrent.for(
  GRANTS.flatMap((one) => ['lock', 'session', 'agent'].map((how) => [how, ...one])),
)(
  'after the end of its %s, nobody gets the locks of a %s before the deadline',
  async ([how, kind, fields], { expect }) => {
    await using own = newAgent()
    const [{ call, say, hears }, name] = [await programOf(own), `${kind}-${how}`]
    await call(kind, { lock: 1, name, ...fields })
    const held = (await locksOf(name)).filter(({ label, range }) => label && !range)
    const rivals = held.map(({ resource }) => space.request(resource.name, () => performance.now()))
    say({ kind: 'ping', sent: Math.floor(performance.now()) })
    const { sent, trustMs } = await hears('pong')
    const { sessionId, lock } = held.at(-1)
    await (how === 'agent'
      ? own.close({ drainMs: 0 })
      : cluster.revoke(how === 'lock' ? `${sessionId}#${lock}` : sessionId))
    expect(await hears(how === 'lock' ? 'lost' : 'closed')).toHaveProperty('detail')
    expect(Math.min(...(await Promise.all(rivals)))).toBeGreaterThan(sent + trustMs)
  },
)

test.concurrent.for(GRANTS)(
  'a revoked scoped %s is free only after its unlock',
  async ([kind, fields], { expect }) => {
    const [{ call, say, hears }, name] = [await programOf(agent), `scoped-${kind}`]
    await call(kind, { lock: 1, name, scoped: true, ...fields })
    const held = (await locksOf(name)).filter(({ label, range }) => label && !range)
    const rivals = held.map(({ resource }) => space.request(resource.name, () => 'granted'))
    await cluster.revoke(`${held.at(-1).sessionId}#${held.at(-1).lock}`)
    say(await hears('recall').then(({ recall }) => ({ kind: 'heard', recall })))
    await ends(call('request', { lock: 2, name: `beside-${kind}` }), 'granted')
    expect(await Promise.race([...rivals, delay(500, 'waits')])).toBe('waits')
    await call('unlock', { lock: 1 })
    expect(await Promise.race([Promise.all(rivals), delay(7_000)])).toContain('granted')
  },
)

test('close waits until a run has kept its lock for atLeastMs', async () => {
  const own = newAgent()
  const { call } = await programOf(own)
  await call('run-once', job('kept', { atLeastMs: 2_000 }))
  const [unlock, onWait] = [call('unlock', { lock: 1, done: true }), () => undefined]
  await ends(call('holders', { name: 'kept' }), 'done')
  await own.close({ onWait })
  await ends(unlock, 'unlocked')
})

test.concurrent.for(['resetAndDestroy', 'end'])(
  'over TCP, %s frees no lock before the deadline',
  async (cut, { expect }) => {
    await using server = createServer({ allowHalfOpen: true }, (one) => void agent.serve(one, one))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const socket = connect(server.address().port, '127.0.0.1').on('error', () => undefined)
    const lines = createInterface(socket)[Symbol.asyncIterator]()
    const ask = async (line, kind) => {
      socket.write(`${JSON.stringify(line)}\n`)
      for (;;) {
        const answer = JSON.parse((await lines.next()).value)
        if (answer.kind === kind) return answer
      }
    }
    await ask({ kind: 'hello', version: 1, mayBlockMs: 600_000 }, 'hello')
    await ask({ kind: 'request', call: 1, lock: 1, name: cut }, 'completion')
    const { sent, trustMs } = await ask(
      { kind: 'ping', sent: Math.floor(performance.now()) },
      'pong',
    )
    socket[cut]()
    expect(await space.request(cut, () => performance.now())).toBeGreaterThan(sent + trustMs)
  },
)

test.for(GRANTS)(
  'a cancel that races with the grant of a %s leaks nothing',
  async ([kind, fields]) => {
    const [{ call }, name] = [await programOf(agent), `race-${kind}`]
    for (let turns = 0, outcome = ''; outcome !== 'granted'; turns += 1 + (turns >> 3)) {
      // A cancelled call may hold its name for one more round trip, which would deny the next run-once.
      const first = call(kind, { lock: 1, name: `${name}-${turns}`, ...fields })
      for (let turn = 0; turn < turns; turn += 1) await new Promise(setImmediate)
      const cancel = await call('cancel', { lock: 1 })
      outcome = (await first).outcome
      expect(cancel.outcome).toBe(outcome === 'granted' ? 'nothing-to-cancel' : 'cancelled')
      if (outcome === 'granted') await ends(call('unlock', { lock: 1 }), 'unlocked')
      await expect.poll(() => locksOf(name)).toEqual([])
    }
  },
)

test.concurrent.for([
  ['request', { alone: true }],
  ['slot', { slots: 1 }],
  ['lead', {}],
])('a thread that nests a %s gets a deadlock, and another one waits', async ([kind, fields]) => {
  const [{ call }, asked] = [await programOf(agent), { name: `nested-${kind}`, ...fields }]
  await call(kind, { ...asked, lock: 1 })
  const other = call(kind, { ...asked, lock: 2 })
  await ends(call(kind, { ...asked, lock: 3, holds: '99,1' }), 'deadlock')
  await call('unlock', { lock: 1 })
  await ends(other, 'granted')
})

/** The call outlasts the time in which a proven cycle ends, and fails once the clock has skipped 30 s. */
async function expectLateDeadlock(start) {
  const since = timeoutClock.now()
  using now = vi.spyOn(timeoutClock, 'now').mockReturnValue(since)
  const call = start()
  expect(await Promise.race([call, delay(2_500, 'waits')])).toBe('waits')
  now.mockReturnValue(since + 30_001)
  await ends(call, 'deadlock')
}

test.for([
  ['request', { alone: true }],
  ['slot', { slots: 1 }],
  ['lead', {}],
])('the inferred wait of a %s counts after 30 s', async ([kind, fields]) => {
  const [{ call }, asked] = [await programOf(agent), { name: `inferred-${kind}`, ...fields }]
  await call(kind, { ...asked, lock: 1 })
  await expectLateDeadlock(() => call(kind, { ...asked, lock: 2, holds: '1', inferred: true }))
})

test('an inferred wait fails no bystander, even a younger one', async () => {
  const { call } = await programOf(agent)
  const request = (lock, name, more = {}) => call('request', { lock, name, alone: true, ...more })
  await Promise.all([request(1, 'east'), request(2, 'west')])
  let bystander: Promise<unknown> | undefined
  await expectLateDeadlock(() => {
    const guess = request(3, 'west', { holds: '1', inferred: true })
    bystander = delay(100).then(() => request(4, 'east', { holds: '2' }))
    return Promise.race([guess, bystander])
  })
  await call('unlock', { lock: 1 })
  await ends(bystander, 'granted')
})

test('a cycle with a task of Node.js ends the call of the thread', async () => {
  const { call } = await programOf(agent)
  await call('request', { lock: 1, name: 'left', alone: true })
  const task = space.request('right', async () => await space.request('left', () => 'ran'))
  await expect.poll(() => locksOf('left')).toHaveLength(2)
  await ends(call('request', { lock: 2, name: 'right', alone: true, holds: '1' }), 'deadlock')
  await call('unlock', { lock: 1 })
  expect(await task).toBe('ran')
})

test('the agent reads on behind a flood whose answers the program has not read', async () => {
  const { call, fromAgent, die } = await programOf(agent)
  await call('request', { lock: 0, name: 'flood', alone: true })
  fromAgent.pause()
  const flood = (from, name) =>
    Array.from({ length: 2_000 }, (_, at) =>
      call('request', { lock: from + at, name, mode: 'PR', alone: true }),
    )
  const calls = [...flood(1, 'free'), ...flood(2_001, 'flood')]
  await expect.poll(() => fromAgent.writableNeedDrain).toBe(true)
  for (const lock of [5_001, 5_002]) {
    void call('request', { lock, name: `behind-${lock}` })
    await expect.poll(() => locksOf(`behind-${lock}`)).toHaveLength(1)
  }
  fromAgent.resume()
  await ends(call('unlock', { lock: 0 }), 'unlocked')
  expect(new Set((await Promise.all(calls)).map(({ outcome }) => outcome))).toEqual(
    new Set(['granted']),
  )
  die()
})
