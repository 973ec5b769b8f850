import { expect, test } from 'vitest'
import { MachineCluster, type StartOptions } from './cluster.ts'

function start(options: StartOptions = {}) {
  const cluster = new MachineCluster(['n1'])
  cluster.start('n1', options)
  cluster.ready().run(1_000)
  const session = cluster.session('n1')
  const pair = (name: string): bigint | undefined => {
    const call = cluster.request('n1', session, 1, name)
    cluster.call('n1', session, { kind: 'unlock', lock: 1 })
    return cluster.completion('n1', session, call)?.token
  }
  return { cluster, session, pair, machine: cluster.machine('n1') }
}

test('an uncontended pair takes two short turns', () => {
  const { pair, machine } = start()
  expect(pair('a')).toBeDefined()
  expect(machine.shortTurns).toBe(2)
})

test('Q1: a request that waits times out on time', () => {
  const { cluster, session } = start()
  const other = cluster.session('n1')
  cluster.request('n1', session, 1, {})
  const call = cluster.request('n1', other, 1, { timeoutMs: 3 })
  cluster.run(4)
  expect(cluster.completion('n1', other, call)?.outcome).toBe('timed-out')
})

test('Q2: no turn is short once a deadline has come', () => {
  const { cluster, pair, machine } = start()
  cluster.now = machine.deadline() ?? 0
  expect(pair('a')).toBeDefined()
  expect(machine.shortTurns).toBe(0)
})

test('Q1: the proposal of new tokens leaves with the next ordinary turn', () => {
  const { cluster, session, machine } = start({ engineLimits: { tokensPerView: 1 } })
  const epoch = machine.view?.epoch ?? 0
  cluster.request('n1', session, 1, {})
  expect(machine.shortTurns).toBe(1)
  cluster.run(6_000)
  expect(machine.view?.epoch).toBeGreaterThan(epoch)
})

test('Q3: a call overtakes no event of an unfinished turn', () => {
  const { cluster, session, machine } = start()
  cluster.request('n1', session, 1, {})
  const unlock = { kind: 'unlock', call: 99, lock: 1 } as const
  const call = { kind: 'query', call: 98, what: 'status' } as const
  machine.handle({ kind: 'session-call', session, call }, cluster.now)
  expect(machine.answerNow(session, unlock, cluster.now)).toBeUndefined()
  machine.drain()
  expect(machine.answerNow(session, unlock, cluster.now)).toMatchObject({ outcome: 'unlocked' })
})

test('Q3: one check serves no call of another session, and none after another input', () => {
  const { cluster, session, machine } = start()
  const ask = (from: number, lock: number) => {
    const [resource, terms] = [
      { space: 's', name: `${lock}` },
      { noQueue: false, useValue: false, notify: false },
    ]
    const call = { kind: 'request', call: lock, lock, resource, mode: 'EX', ...terms } as const
    return machine.answerNow(from, call, cluster.now)
  }
  expect([ask(session, 1), ask(session, 2)]).toMatchObject([{ lock: 1 }, { lock: 2 }])
  expect(ask(session + 1, 3)).toBeUndefined()
  machine.drain()
  expect(ask(session, 4)).toMatchObject({ outcome: 'granted' })
  machine.handle({ kind: 'session-gone', session, isDead: false }, cluster.now)
  machine.drain()
  expect(ask(session, 5)).toBeUndefined()
})

test('a node that has stalled beyond its lease grants nothing', () => {
  const { cluster, session, pair } = start()
  pair('a')
  cluster.now += 60_000
  expect(pair('a')).toBeUndefined()
  expect(cluster.heard('n1', session).at(-1)).toMatchObject({ reason: 'authority-lost' })
})

test('beyond one chunk of idle names, an unlock retires its name, whose tokens still rise', () => {
  const { pair, machine } = start({ engineLimits: { portion: 5 } })
  for (let name = 0; name < 20; name += 1) pair(`${name}`)
  expect(pair('again')).toBeLessThan(pair('again') ?? 0n)
  expect(machine.engine.rowCount).toBe(5)
})

test('Q3: a node that is leaving grants no new lock in a short turn', () => {
  const cluster = new MachineCluster(['n1', 'n2', 'n3'])
  for (const node of ['n1', 'n2', 'n3']) cluster.start(node)
  cluster.ready().run(1_000)
  const [session, machine] = [cluster.session('n1'), cluster.machine('n1')]
  const requestMany = (from: number): number => {
    const before = machine.shortTurns
    for (let lock = from; lock < from + 20; lock += 1)
      cluster.request('n1', session, lock, `${lock}`)
    return machine.shortTurns - before
  }
  expect(requestMany(1)).toBeGreaterThan(0)
  machine.handle({ kind: 'leave', permanent: false }, cluster.now)
  cluster.run(1)
  expect(requestMany(100)).toBe(0)
})
