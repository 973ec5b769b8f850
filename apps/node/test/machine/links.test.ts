/** A lock on a link lasts as long as the lease from the session's home (Z4 and Z5). */
import { describe, expect, test } from 'vitest'
import { MachineCluster, named } from './cluster.ts'
import { Program } from './program.ts'

const secret = '0123456789abcdef0123456789abcdef'
const PING_MS = 250

/** One connection of a client whose every call the test makes. */
class Connection {
  readonly node: string
  readonly session: number
  readonly #cluster: MachineCluster

  constructor(cluster: MachineCluster, node: string, handshake) {
    this.#cluster = cluster
    this.node = node
    this.session = cluster.session(node)
    this.say(handshake)
  }

  say(call): void {
    this.#cluster.call(this.node, this.session, call)
  }

  ping(more = {}): void {
    this.say({ kind: 'ping', sent: this.#cluster.now, ...more })
  }

  cut(): void {
    this.#cluster.give(this.node, { kind: 'session-gone', session: this.session, isDead: false })
  }

  heard(kind: string) {
    return this.#cluster.heard(this.node, this.session).filter((event) => event.kind === kind)
  }

  /** The end of the longest lease that this connection has granted. */
  get trustedUntil(): number {
    return Math.max(...this.heard('pong').map(({ sent, authorityMs }) => sent + authorityMs))
  }

  /** Pings for so long, or until the condition holds. */
  renew(forMs: number, isDone = () => false): void {
    const cluster = this.#cluster
    for (const end = cluster.now + forMs; cluster.now < end && !isDone(); cluster.run(PING_MS))
      this.ping()
  }
}

/** A session with its home at n1, and a link at n2. */
function linked(nodes = {}) {
  const cluster = new MachineCluster().ready()
  cluster.run(1_000)
  const [n1, n2] = ['n1', 'n2'].map((name) => cluster.nodes.get(name)?.incarnation)
  const ticket = `v2-lasting-${secret}`
  const home = new Connection(cluster, 'n1', { kind: 'ticket', ticket, outliveMs: 0 })
  const handshake = { kind: 'link', secret, route: 1, home: n1, host: n2, ...nodes }
  const link = new Connection(cluster, 'n2', handshake)
  home.ping({ links: [n2] })
  return { cluster, home, link }
}

/** The link holds a lock that its node masters, and a program at n3 waits for it. */
function held() {
  const { cluster, home, link } = linked()
  cluster.take('n2', link.session, 1, 'job')
  expect(cluster.machine('n2').engine.locks(10)).toHaveLength(1)
  const waiter = new Program(cluster, ['n3'])
  const asked = waiter.request(1, 'job')
  home.renew(500)
  const isGivenOn = () => waiter.answer(asked)?.outcome === 'granted'
  return { cluster, home, link, isGivenOn }
}

function attach(cluster: MachineCluster, node: string): Connection {
  const next = new Connection(cluster, node, {
    ...{ kind: 'attach', secret },
    ...{ route: 2, locks: 1, outliveMs: 0 },
  })
  next.ping()
  return next
}

/** Ends the failover. Then the waiter must get the lock by its unlock, and no sooner. */
function expectReclaim({ cluster, isGivenOn }: ReturnType<typeof held>, next: Connection): void {
  const entries = [{ lock: 1, ...named('job'), mode: 'EX', notify: false }]
  next.say({ kind: 'confirm', entries: 1 })
  next.say({ kind: 'reclaim', entries, places: [] })
  next.say({ kind: 'reclaims-end' })
  next.renew(10_000)
  expect([next.heard('resumed').length, next.heard('closed'), isGivenOn()]).toEqual([1, [], false])
  next.say({ kind: 'unlock', lock: 1 })
  expect(cluster.runUntil(isGivenOn)).toBeLessThan(30)
}

test.each(['home', 'host'])('a node refuses a link whose %s is not a member', (field) => {
  const { link } = linked({ [field]: 'f'.repeat(16) })
  expect(link.heard('closed')).toMatchObject([{ reason: 'refused' }])
})

describe('Z4', () => {
  test('a link gets no lease, and keeps its lock in silence while the home is renewed', () => {
    const { home, link, isGivenOn } = held()
    link.ping()
    home.renew(link.heard('opened')[0].leaseMs * 2)
    expect(link.heard('pong')).toMatchObject([{ authorityMs: 0 }])
    expect([link.heard('closed'), home.heard('route-lost'), isGivenOn()]).toEqual([[], [], false])
  })

  test('a link ends with the lease of its home, although the home has no lock', () => {
    const { cluster, home, link, isGivenOn } = held()
    cluster.runUntil(isGivenOn)
    expect(cluster.now).toBeGreaterThan(home.trustedUntil)
    expect(cluster.now).toBeLessThan(home.trustedUntil + 500)
    expect(link.heard('closed')).toHaveLength(1)
  })

  test('a link whose home has crashed keeps its lock for as long as the lease lasts', () => {
    const { cluster, home, link, isGivenOn } = held()
    cluster.crash('n1')
    cluster.runUntil(isGivenOn)
    expect(cluster.now).toBeGreaterThan(home.trustedUntil)
    expect(link.heard('closed')).toHaveLength(1)
  })

  test('the home reports a cut link, whose lock outlasts each lease that the home still grants', () => {
    const { cluster, home, link, isGivenOn } = held()
    link.cut()
    cluster.run(20)
    expect(home.heard('route-lost')).toHaveLength(1)
    home.renew(20_000, () => home.heard('pong').at(-1).authorityMs === 0)
    cluster.runUntil(isGivenOn)
    expect(cluster.now).toBeGreaterThan(home.trustedUntil)
  })

  test.each(['n1', 'n2', 'n3'])('the lock of a cut link fails over to %s', (node) => {
    const scene = held()
    scene.link.cut()
    scene.cluster.run(20)
    expectReclaim(scene, attach(scene.cluster, node))
  })

  test('the second round of the poll finds a route at a member that has answered the first', () => {
    const scene = held()
    const { cluster, home, link, isGivenOn } = scene
    link.cut()
    cluster.run(home.trustedUntil - cluster.now - 100)
    const next = attach(cluster, 'n3')
    cluster.run(600)
    expect(home.heard('closed')).toMatchObject([{ reason: 'session-expired' }])
    expect(next.trustedUntil).toBeGreaterThan(cluster.now)
    expect(isGivenOn()).toBe(false)
    expectReclaim(scene, next)
  })

  test('a `close` at the home frees the lock of a link that has not heard it', () => {
    const { cluster, home, isGivenOn } = held()
    home.say({ kind: 'close' })
    expect(cluster.runUntil(isGivenOn)).toBeLessThan(50)
  })

  test('a dead program with a link delays no recovery, and its lock stays meanwhile', () => {
    const { cluster, home, link } = held()
    cluster.crash('n3')
    home.renew(10_000, () => cluster.at('n1', 'installed', 2) !== undefined)
    for (const connection of [home, link]) connection.cut()
    cluster.runUntil(() => cluster.at('n1', 'recovered', 2) !== undefined)
    expect(cluster.now).toBeLessThan(home.trustedUntil)
    expect(cluster.machine('n2').engine.locks(10)).toMatchObject([{ granted: 'EX' }])
  })

  test('the end of a link that has had no call costs no failover', () => {
    const { home, link } = linked()
    link.cut()
    home.renew(1_000)
    expect([home.heard('route-lost'), home.heard('closed')]).toEqual([[], []])
  })
})

describe('Z5', () => {
  test('an earlier ping that arrives late does not erase the record of a link', () => {
    const { cluster, home } = held()
    const call = { kind: 'ping', call: 1, sent: cluster.now, links: [] }
    cluster.give('n1', { kind: 'session-call', session: home.session, call })
    cluster.crash('n2')
    home.renew(20_000, () => home.heard('route-lost').length > 0)
    expect(home.heard('route-lost')).toHaveLength(1)
  })

  function afterCrash() {
    const scene = held()
    const { cluster, home } = scene
    cluster.crash('n2')
    home.renew(20_000, () => home.heard('route-lost').length > 0)
    expect(home.heard('route-lost')).toHaveLength(1)
    return scene
  }

  test("a lock that has died with its link's node outlasts each lease of the home", () => {
    const { cluster, home, isGivenOn } = afterCrash()
    home.renew(20_000, () => isGivenOn() || home.heard('pong').at(-1).authorityMs === 0)
    cluster.runUntil(isGivenOn)
    expect(cluster.now).toBeGreaterThan(home.trustedUntil)
  })

  test.each(['n1', 'n3'])('such a lock fails over to %s', (node) => {
    const scene = afterCrash()
    expectReclaim(scene, attach(scene.cluster, node))
  })

  test('the home reports a link at a former member before the pong that would record it', () => {
    const { cluster, home } = linked()
    home.ping({ links: ['f'.repeat(16)] })
    expect(cluster.kindsHeard('n1', home.session).slice(-2)).toEqual(['route-lost', 'pong'])
  })
})

test('Z5 also holds for a route that has resumed, and waits for a `give-up`', () => {
  const cluster = new MachineCluster().ready()
  cluster.run(1_000)
  const [n1, n2] = ['n1', 'n2'].map((name) => cluster.nodes.get(name)?.incarnation)
  const home = attach(cluster, 'n1')
  home.say({ kind: 'confirm', entries: 1 })
  const withheld = { session: home.session, locks: [1], detail: 'no access' }
  cluster.give('n1', { kind: 'locks-withheld', ...withheld })
  home.say({ kind: 'reclaims-end' })
  home.renew(5_000, () => home.heard('resumed').length > 0)
  const link = new Connection(cluster, 'n2', { kind: 'link', secret, route: 2, home: n1, host: n2 })
  home.ping({ links: [n2] })
  cluster.take('n2', link.session, 2, 'job')
  cluster.crash('n2')
  home.renew(15_000, () => cluster.at('n1', 'installed', 2) !== undefined)
  home.say({ kind: 'give-up', locks: [1] })
  const waiter = new Program(cluster, ['n3'])
  const asked = waiter.request(1, 'job')
  const isGivenOn = () => waiter.answer(asked)?.outcome === 'granted'
  home.renew(15_000, isGivenOn)
  expect(isGivenOn()).toBe(true)
  expect(cluster.now).toBeGreaterThan(home.trustedUntil)
  expect(home.heard('route-lost')).toHaveLength(1)
})

test.each([
  { newest: 4, targets: 0 },
  { newest: 5, targets: 3 },
])('a cluster of protocol $newest offers $targets nodes for links', ({ newest, targets }) => {
  const cluster = new MachineCluster(undefined, {}, { protocols: { oldest: 4, newest } }).ready()
  cluster.run(1_000)
  const session = cluster.session('n1')
  const call = cluster.call('n1', session, { kind: 'query', what: 'status' })
  cluster.run(100)
  expect(cluster.answer('n1', session, call).linkTargets ?? []).toHaveLength(targets)
})
