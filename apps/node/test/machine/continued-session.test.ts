/** A client whose connection ends, or whose node leaves, goes on in another session with the lock that it held. */
import { expect, test } from 'vitest'
import { MachineCluster, named } from './cluster.ts'

const names = ['n1', 'n2', 'n3']
const ticket = 'a-secret-of-this-program'

/** A client on n1 holds a lock, and one on n3 waits for it. */
function held(outliveMs: number): {
  readonly cluster: MachineCluster
  readonly holder: number
  readonly isGivenOn: () => boolean
} {
  const cluster = new MachineCluster().ready()
  const [holder, waiter] = [cluster.session('n1'), cluster.session('n3')]
  cluster.call('n1', holder, { kind: 'ticket', ticket, outliveMs })
  cluster.take('n1', holder, 1, 'job')
  const asked = cluster.request('n3', waiter, 1, 'job')
  cluster.run(100)
  cluster.ping('n1', holder)
  const isGivenOn = (): boolean => cluster.isGranted('n3', waiter, asked)
  return { cluster, holder, isGivenOn }
}

function continueOn(cluster: MachineCluster, name: string, former: number): number {
  const heir = cluster.session(name)
  cluster.call(name, heir, { kind: 'continue', session: `n1/${former}`, ticket })
  cluster.ping(name, heir)
  return heir
}

test('on the same machine the end of the connection is the end of the program', () => {
  const { cluster, holder, isGivenOn } = held(0)
  cluster.give('n1', { kind: 'session-gone', session: holder })
  expect(cluster.runUntil(isGivenOn)).toBeLessThan(20)
})

test('elsewhere the lock is kept for as long as its owner may trust it', () => {
  const { cluster, holder, isGivenOn } = held(1_000)
  const pong = cluster.heard('n1', holder).findLast((event) => event.kind === 'pong')
  expect(pong?.authorityMs).toBeLessThanOrEqual(1_000)
  cluster.give('n1', { kind: 'session-gone', session: holder })
  const keptMs = cluster.runUntil(isGivenOn)
  expect(keptMs).toBeGreaterThan((pong?.authorityMs ?? 0) - 10)
  expect(keptMs).toBeLessThan(1_020)
})

test.each(['n1', 'n2'])('a session on %s continues it, and what is left of it is freed', (name) => {
  const { cluster, holder, isGivenOn } = held(2_000)
  cluster.request('n1', holder, 2, 'unheard')
  cluster.give('n1', { kind: 'session-gone', session: holder })
  cluster.run(50)
  const heir = continueOn(cluster, name, holder)
  cluster.runUntil(() => cluster.kindsHeard(name, heir).includes('continued'))
  expect(cluster.heard(name, heir)).toContainEqual(
    expect.objectContaining({ kind: 'inherited', lock: 1, mode: 'EX' }),
  )
  for (let times = 0; times < 50; times += 1) {
    cluster.ping(name, heir)
    cluster.run(100)
  }
  expect(isGivenOn()).toBe(false)
  cluster.call(name, heir, { kind: 'unlock', lock: 1 })
  expect(cluster.runUntil(isGivenOn)).toBeLessThan(20)
})

test('a node leaves as soon as its sessions are continued, and no lock is lost', () => {
  const { cluster, holder, isGivenOn } = held(2_000)
  cluster.give('n1', { kind: 'leave' })
  const heir = continueOn(cluster, 'n2', holder)
  const movedMs = cluster.runUntil(() => cluster.kindsHeard('n2', heir).includes('continued'))
  cluster.run(100)
  // The program may not have read that yet, so its former session still gets promises.
  const call = cluster.ping('n1', holder)
  expect(cluster.answer('n1', holder, call)).toMatchObject({ kind: 'pong' })
  cluster.call('n1', holder, { kind: 'close' })
  const leftMs = cluster.untilStopped('n1')
  expect(movedMs + leftMs).toBeLessThan(900)
  expect(cluster.kindsHeard('n1', holder)).toContain('closed')
  cluster.run(1_000)
  expect([cluster.kindsHeard('n2', heir).includes('inherited'), isGivenOn()]).toEqual([true, false])
})

test('a lock whose backup was still on its way becomes an ordinary lock', () => {
  const { cluster, holder } = held(2_000)
  const heir = cluster.session('n2')
  const claim = { kind: 'continue', session: `n1/${holder}`, ticket } as const
  cluster.call('n2', heir, { ...claim, locks: [1] })
  cluster.call('n2', heir, claim)
  cluster.run(100)
  expect(cluster.machine('n2').engine.held()).toMatchObject([{ granted: 'EX' }])
})

test('no lock comes below a backup that the next session is unlocking', () => {
  const { cluster, holder } = held(2_000)
  const resource = { space: 'test', name: 'step', path: ['job'] }
  cluster.request('n1', holder, 2, { resource, parent: 1 })
  const heir = cluster.session('n2')
  const claim = { kind: 'continue', session: `n1/${holder}`, ticket } as const
  cluster.call('n2', heir, { ...claim, locks: [1] })
  cluster.run(100)
  cluster.call('n2', heir, claim)
  cluster.call('n2', heir, { kind: 'unlock', lock: 1 })
  cluster.run(100)
  expect(cluster.kindsHeard('n2', heir).filter((kind) => kind === 'inherited')).toHaveLength(1)
  expect(cluster.machine('n2').engine.held()).toEqual([])
})

test('a node stays, and answers pings, for as long as locks move to the next session', () => {
  const cluster = new MachineCluster(names, { n2: 0 })
  cluster.run(3_000)
  const holder = cluster.session('n1')
  cluster.call('n1', holder, { kind: 'ticket', ticket, outliveMs: 0 })
  cluster.request('n1', holder, 1, 'job')
  // Each level of the tree takes a round trip of its own.
  for (let lock = 2; lock <= 15; lock += 1) {
    cluster.run(10)
    cluster.request('n1', holder, lock, { ...named('below'), parent: lock - 1 })
  }
  cluster.latencyMs = 200
  cluster.give('n1', { kind: 'leave' })
  const heir = continueOn(cluster, 'n2', holder)
  const movedMs = cluster.runUntil(() => {
    cluster.ping('n2', heir)
    const call = cluster.ping('n1', holder)
    const pong = cluster.heard('n1', holder).at(-1)
    expect(pong).toMatchObject({ kind: 'pong', call })
    // No promise is so short that the trust of the holder hangs on its next ping.
    expect(pong?.kind === 'pong' && pong.authorityMs).toBeGreaterThan(1_000)
    return cluster.kindsHeard('n2', heir).includes('continued')
  })
  expect(movedMs).toBeGreaterThan(5_000)
  expect(cluster.kindsHeard('n2', heir).filter((kind) => kind === 'inherited')).toHaveLength(15)
  expect(cluster.nodes.get('n1')?.facts.map(({ fact }) => fact.kind)).toContain('handing-over')
  cluster.give('n1', { kind: 'session-gone', session: holder })
  cluster.untilStopped('n1', 3_000)
})

test('a node that died hands over nothing, and says so when it is out of the cluster', () => {
  const { cluster, holder } = held(2_000)
  cluster.crash('n1')
  const heir = continueOn(cluster, 'n2', holder)
  cluster.runUntil(() => cluster.kindsHeard('n2', heir).includes('continued'))
  expect(cluster.heard('n2', heir).at(-1)).toMatchObject({ isKnown: false })
})

test.each([
  ['n1', 'n1'],
  ['n2', 'n1'],
  ['n2', 'n3'],
])(
  'a grant that no program has heard of leaves the value valid: heir %s, reader %s',
  (name, other) => {
    const cluster = new MachineCluster().ready()
    const [former, reader] = [cluster.session('n1'), cluster.session(other)]
    cluster.take(other, reader, 1, { mode: 'NL' })
    cluster.call('n1', former, { kind: 'ticket', ticket, outliveMs: 2_000 })
    cluster.take('n1', former, 1, { useValue: true })
    cluster.ping('n1', former)
    cluster.give('n1', { kind: 'session-gone', session: former })
    const heir = cluster.session(name)
    const again = cluster.request(name, heir, 1, { useValue: true })
    cluster.call(name, heir, { kind: 'continue', session: `n1/${former}`, ticket })
    cluster.ping(name, heir)
    cluster.runUntil(() => cluster.isGranted(name, heir, again))
    expect(cluster.completion(name, heir, again)?.value).toMatchObject({ valid: true })
  },
)
