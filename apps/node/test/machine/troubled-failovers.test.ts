// @module-tag slow
/** Moves that leave a living node behind, that end halfway, or that never end. */
import { describe, expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

describe('a node that is cut off from its peers', () => {
  /** Holder and waiter are on the machine of n1, which masters the name. */
  function cutOff(afterMs: number) {
    const cluster = new MachineCluster().ready()
    const [holder, waiter] = [new Program(cluster, ['n1', 'n2']), new Program(cluster, ['n1'])]
    holder.take(1, 'job')
    const asked = waiter.request(1, 'job')
    cluster.run(afterMs)
    cluster.cut('n1')
    cluster.runUntil(() => holder.moves === 1)
    expect(cluster.machine('n1').membership.mayContinue(cluster.now)).toBe(true)
    return { cluster, holder, isGivenOn: () => waiter.answer(asked) !== undefined }
  }

  test.each([100, 300, 600])('grants no lock again whose holder has moved (%i ms)', (afterMs) => {
    const { cluster, holder, isGivenOn } = cutOff(afterMs)
    holder.hangUpFirst()
    cluster.run(5_000)
    expect([holder.trustedUntil > cluster.now, isGivenOn()]).toEqual([true, false])
  })
})

describe('the names of a dead node come back', () => {
  /** Returns how long that takes. n3 masters the name. */
  function killMaster(cluster: MachineCluster, boundMs: number): number {
    cluster.take('n3', cluster.session('n3'), 1, 'of n3')
    const asker = new Program(cluster, ['n1'])
    cluster.crash('n3')
    const asked = asker.request(1, 'of n3')
    return cluster.runUntil(() => asker.answer(asked) !== undefined, boundMs)
  }

  test('after a program has closed during the round of its move', () => {
    const cluster = new MachineCluster().ready()
    const program = new Program(cluster, ['n1', 'n2'])
    for (let lock = 1; lock < 2_000; lock += 1) program.request(lock, `name ${lock}`)
    program.take(2_000, 'last')
    cluster.run(500)
    cluster.turnMs = 5
    program.breaksAt = ({ kind }) => {
      if (kind === 'confirm') cluster.later(0, () => program.close())
      return false
    }
    program.cut()
    cluster.run(10_000)
    expect(killMaster(cluster, 20_000)).toBeLessThan(3_500)
  })

  test('when each connection of a program breaks in its replay, and that program loses its locks', () => {
    const cluster = new MachineCluster().ready()
    const program = new Program(cluster, ['n1', 'n2'])
    program.take(1, 'job')
    program.breaksAt = ({ kind }) => kind === 'reclaim'
    program.cut()
    cluster.run(1_000)
    expect(killMaster(cluster, 70_000)).toBeGreaterThan(55_000)
    expect(program.events.findLast(({ kind }) => kind === 'closed')?.detail).toMatch(/60 s/)
    expect(program.trustedUntil).toBeLessThan(cluster.now)
  })

  test('when a client attaches again and again, and confirms nothing', () => {
    const cluster = new MachineCluster().ready()
    const attach = (route: number): void => {
      const node = route % 2 === 0 ? 'n1' : 'n2'
      const session = cluster.session(node)
      const secret = 'a'.repeat(16)
      cluster.call(node, session, { kind: 'attach', secret, route, locks: 1, outliveMs: 10_000 })
      cluster.ping(node, session)
      cluster.later(1_000, () => attach(route + 1))
    }
    attach(2)
    expect(killMaster(cluster, 70_000)).toBeGreaterThan(55_000)
  })
})

test('a session that moves often, and finishes each move, keeps its locks', () => {
  const cluster = new MachineCluster().ready()
  const program = new Program(cluster, ['n1', 'n2'])
  program.take(1, 'job')
  for (let move = 0; move < 70; move += 1) {
    program.cut()
    cluster.run(1_000)
  }
  expect([program.moves, program.trustedUntil > cluster.now]).toEqual([70, true])
})

describe('calls that overlap, and whose answers are lost with the connection', () => {
  const convert = (mode: string, more = {}) => ({
    kind: 'convert',
    lock: 1,
    mode,
    noQueue: false,
    queueFair: false,
    useValue: false,
    ...more,
  })

  /** The program has lock 1 in PR, and n1 masters the name. */
  function reader() {
    const cluster = new MachineCluster().ready()
    const program = new Program(cluster, ['n1', 'n2'])
    program.take(1, 'job', { mode: 'PR', useValue: true })
    const rival = new Program(cluster, ['n3'])
    const outcomes = (calls: readonly number[]) => calls.map((call) => program.await(call)?.outcome)
    return { cluster, program, rival, outcomes }
  }

  test('a conversion up and one down are both granted, and a rival gets the lock', () => {
    const { program, rival, outcomes } = reader()
    const asked = rival.request(1, 'job')
    const calls = [program.call(convert('EX')), program.call(convert('NL'))]
    program.cut()
    expect(outcomes(calls)).toEqual(['granted', 'granted'])
    expect(rival.await(asked)?.outcome).toBe('granted')
  })

  test('an unlock behind a conversion writes its value', () => {
    const { program, rival, outcomes } = reader()
    rival.take(1, 'job', { mode: 'NL' })
    const value = Uint8Array.of(7)
    const calls = [program.call(convert('EX')), program.call({ kind: 'unlock', lock: 1, value })]
    program.cut()
    expect(outcomes(calls)).toEqual(['granted', 'unlocked'])
    const read = rival.take(2, 'job', { mode: 'PR', useValue: true })
    expect(read?.value).toMatchObject({ bytes: value, valid: true })
  })

  test('the unlock of the locks below spares a later one', () => {
    const { cluster, program, rival } = reader()
    rival.take(1, 'job', { mode: 'NL' })
    for (let lock = 2; lock < 2_000; lock += 1) program.request(lock, `old ${lock}`, { parent: 1 })
    cluster.run(100)
    // The node frees the locks in chunks, and grants the later one meanwhile.
    cluster.turnMs = 100
    const below = program.call({ kind: 'unlock', lock: 1, subtree: 'below' })
    const later = program.request(5_000, 'new', { parent: 1 })
    cluster.run(20)
    program.cut()
    cluster.turnMs = 0
    expect([program.await(below)?.also?.length, program.await(later)?.outcome]).toEqual([
      1_998,
      'granted',
    ])
    expect(rival.take(2, 'new', { parent: 1, noQueue: true })?.outcome).toBe('denied')
  })

  test('the unlock of a parent counts after the request below it was denied', () => {
    const { program, rival, outcomes } = reader()
    rival.take(1, 'job', { mode: 'NL' })
    rival.take(2, 'child', { parent: 1 })
    const calls = [
      program.request(2, 'child', { parent: 1, noQueue: true }),
      program.call({ kind: 'unlock', lock: 1 }),
    ]
    program.cut()
    expect(outcomes(calls)).toEqual(['denied', 'unlocked'])
  })

  test('a conversion behind a queued one is refused, and a cancel reaches the first', () => {
    const { program, rival, outcomes } = reader()
    rival.take(1, 'job', { mode: 'PR' })
    const calls = [convert('EX'), convert('NL'), { kind: 'cancel', lock: 1 }].map((call) =>
      program.call(call),
    )
    program.cut()
    expect(outcomes(calls)).toEqual(['cancelled', 'refused', 'cancelled'])
  })
})
