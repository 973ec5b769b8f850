/** A limit refuses only what is new. Failovers and administrators have a reserve, and that has an end. */
import { describe, expect, test } from 'vitest'
import { MachineCluster, named, type StartOptions } from './cluster.ts'
import { Program } from './program.ts'

const NAMES = ['n1', 'n2', 'n3']
const SECRET = '0123456789abcdef0123456789abcdef'
const attach = (locks: number, secret = SECRET) =>
  ({ kind: 'attach', secret, route: 2, locks, outliveMs: 0 }) as const
const ticket = (secret: string) =>
  ({ kind: 'ticket', outliveMs: 0, ticket: `v2-lasting-${secret}` }) as const

function clusterWith(limits: StartOptions['limits']): MachineCluster {
  const cluster = new MachineCluster()
  for (const name of NAMES) cluster.start(name, { limits: { sessionLeaseMs: 600_000, ...limits } })
  return cluster.ready()
}

function repeat(count: number, action: (number: number) => void): void {
  for (let number = 1; number <= count; number += 1) action(number)
}

/** Opens a connection, and returns the node's first event after this call. */
function knock(cluster: MachineCluster, call): string | undefined {
  const session = cluster.session('n2')
  cluster.call('n2', session, call)
  cluster.run(1)
  return cluster.kindsHeard('n2', session)[0]
}

const FILLINGS = {
  locks: {
    limits: { locksMax: 50 },
    fill(cluster: MachineCluster, node: string) {
      const session = cluster.session(node)
      repeat(50, (lock) => cluster.request(node, session, lock, `${node}-${lock}`))
      cluster.request(node, session, 51, 'more')
      return session
    },
  },
  sessions: {
    limits: { sessionsMax: 4 },
    fill(cluster: MachineCluster, node: string) {
      repeat(4, () => cluster.session(node))
      const session = cluster.session(node)
      cluster.ping(node, session)
      return session
    },
  },
  memory: {
    limits: { heldCallsMax: 0 },
    fill(cluster: MachineCluster, node: string) {
      const session = cluster.session(node)
      cluster.give(node, { kind: 'memory', isShort: true })
      cluster.request(node, session, 1, 'more')
      return session
    },
  },
  lockspaces: {
    limits: {},
    fill(cluster: MachineCluster, node: string) {
      const session = cluster.session(node)
      const open = (number: number) =>
        cluster.call(node, session, { kind: 'open-space', space: `${node}-${number}` })
      repeat(1_024, open)
      open(0)
      return session
    },
  },
}

describe.each(Object.entries(FILLINGS))('on nodes that are full of %s', (_, { limits, fill }) => {
  test.each(['crash', 'leave'])('locks and requests fail over after a %s', (how) => {
    const cluster = clusterWith(limits)
    const [program, rival] = [new Program(cluster, ['n1']), new Program(cluster, ['n3'])]
    expect(program.await(program.call({ kind: 'open-space', space: 'own' }))?.kind).toBe('space')
    repeat(30, (lock) => program.take(lock, `own-${lock}`))
    rival.take(1, 'contended')
    const waiting = program.request(31, 'contended')
    for (const node of ['n2', 'n3']) {
      const session = fill(cluster, node)
      expect(cluster.heard(node, session).at(-1)).toSatisfy(({ kind, outcome, reason }) =>
        [kind, outcome, reason].includes('refused'),
      )
    }
    cluster.run(500)

    program.nodes = ['n2']
    if (how === 'crash') cluster.crash('n1')
    else cluster.give('n1', { kind: 'leave' })
    cluster.run(8_000)
    expect([program.isEnded, program.moves]).toEqual([false, 1])
    expect(program.events.filter(({ kind }) => kind === 'closed')).toEqual([])
    const held = cluster.machine('n2').engine.held()
    expect(held.filter(({ resource }) => resource.name.startsWith('own-'))).toHaveLength(30)
    rival.await(rival.call({ kind: 'unlock', lock: 1 }))
    cluster.run(100)
    expect(program.events).toContainEqual(
      expect.objectContaining({ call: waiting, outcome: 'granted' }),
    )
  })
})

test('whatever fills a part of the reserve leaves the next part free', () => {
  const cluster = clusterWith({ sessionsMax: 10, channelsMax: 32 })
  let secrets = 0
  const secret = () => String(++secrets).padStart(32, '0')
  const admitted = (call: () => object): number => {
    let count = 0
    while (count < 50 && knock(cluster, call()) === 'opened') count += 1
    return count
  }
  expect(admitted(() => ticket(secret()))).toBe(10)
  expect(knock(cluster, { kind: 'spare' })).toBe('opened')
  expect(admitted(() => attach(0, secret()))).toBe(9)
  expect(admitted(() => attach(1, secret()))).toBe(10)
  expect(knock(cluster, ticket(`admin_${secret()}`))).toBe('opened')
  expect(knock(cluster, attach(0, `admin_${secret()}`))).toBe('opened')
})

test('while memory is short, only an administrator gets a new session', () => {
  const cluster = clusterWith({})
  cluster.give('n2', { kind: 'memory', isShort: true })
  expect(knock(cluster, ticket(SECRET))).toBe('closed')
  expect(knock(cluster, ticket(`admin_${SECRET}`))).toBe('opened')
})

describe('a client that only claims to fail over', () => {
  function replaying(limits: StartOptions['limits'], entries: number) {
    const cluster = clusterWith(limits)
    const session = cluster.session('n2')
    cluster.call('n2', session, attach(1))
    cluster.call('n2', session, { kind: 'confirm', entries })
    cluster.run(50)
    return { cluster, session, engine: cluster.machine('n2').engine }
  }

  test('gets no more requests than twice the limit', () => {
    const { cluster, session, engine } = replaying({ locksMax: 50 }, 0)
    repeat(500, (lock) => cluster.request('n2', session, lock, `name-${lock}`))
    expect(engine.lockCount).toBe(100)
  })

  test.each([
    [false, 800],
    [true, 25],
  ])('gets half of the reserve (memory is short: %s)', (isShort, most) => {
    const { cluster, session, engine } = replaying({ locksMax: 50, locksInMemory: 400 }, 5_000)
    cluster.give('n2', { kind: 'memory', isShort })
    let peak = 0
    repeat(5_000, (lock) => {
      const entries = [{ lock, ...named(lock), mode: 'PR', notify: false }]
      cluster.call('n2', session, { kind: 'reclaim', entries, places: [] })
      peak = Math.max(peak, engine.lockCount)
    })
    expect(peak).toBe(most)
    expect(cluster.heard('n2', session).at(-1)).toMatchObject({ kind: 'closed', reason: 'refused' })
  })
})
