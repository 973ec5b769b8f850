import {
  createMembership,
  type Membership,
  type MembershipOptions,
  type MembershipOutput,
  type MembershipStatus,
  TIMING_DEFAULT,
  type View,
} from '@holdfast/membership'
import type {
  DurableRecord,
  MembershipFact,
  MembershipMessage,
} from '@holdfast/membership/internal'
import { createRandom } from '@holdfast/primitives'

/**
 * One real machine, the voter `b` of the cluster a, b, c; the test speaks for all the others. Writes
 * are on the disk at once, until it hangs.
 */
export interface LoneVoter {
  readonly machine: Membership
  readonly now: number
  readonly role: MembershipStatus['role']
  /** The voter `from` says this; returns all orders that come of it. */
  hear(from: string, body: object, envelope?: object): readonly unknown[]
  /** Time goes by, while everybody else shows that it lives; returns all orders. */
  pass(ms: number): readonly unknown[]
  /** Time goes by, and nobody is heard; returns all orders. */
  passAlone(ms: number): readonly unknown[]
  /** From now on no write ends by itself. */
  hangDisk(): void
  /** Ends the write that is under way; returns all orders. */
  answerDisk(): readonly unknown[]
  /** The newest record on the disk. */
  readonly disk: DurableRecord | undefined
}

const incarnations: Readonly<Record<string, string>> = {
  a: '00000000000000aa',
  b: '00000000000000bb',
  c: '00000000000000cc',
  d: '00000000000000dd',
}

/** Who sends under this name; `life` tells an earlier start of it apart. */
export function processOf(node: string, life = 0): { node: string; incarnation: string } {
  const incarnation = incarnations[node] ?? '0000000000000099'
  return { node, incarnation: life === 0 ? incarnation : `${life}${incarnation.slice(1)}` }
}

export function viewOf(epoch: number, change: Partial<View> = {}): View {
  const nodes = ['a', 'b', 'c']
  return {
    clusterId: 'x',
    founded: 0,
    protocol: 4,
    replaces: [],
    epoch,
    lastActive: epoch - 1,
    members: nodes.map((node, index) => ({
      ...processOf(node),
      id: index + 1,
      joined: 5,
      address: `addr-${node}`,
      votes: 1,
      storageId: `disk-${node}`,
      weight: 1,
      speaks: 4,
      leaving: false,
    })),
    voters: nodes.map((node) => ({
      node,
      storageId: `disk-${node}`,
      votes: 1,
      address: `addr-${node}`,
    })),
    ghosts: [],
    names: nodes.map((node, index) => ({ node, id: index + 1 })),
    lastId: 3,
    notes: [],
    timing: TIMING_DEFAULT,
    reason: 'test',
    ...change,
  }
}

/** A voter that was started again long ago and let in by view 5, which is active. */
export function createLoneVoter(fencing = false): LoneVoter {
  const record: DurableRecord = {
    format: 1,
    cluster: 'test',
    node: 'b',
    storageId: 'disk-b',
    promised: { round: 7, node: 'b' },
    view: viewOf(4, { members: [] }),
  }
  const voter = startLoneVoter(record, 'b', { fencing })
  voter.hear('c', { kind: 'view', view: viewOf(5), active: 5 })
  return voter
}

export function startLoneVoter(
  record: DurableRecord | undefined,
  node = 'b',
  options: Partial<MembershipOptions> = {},
): LoneVoter {
  let now = 1000
  let nextBeat = now
  let disk = record
  let isDiskHung = false
  let write = 0
  const machine = createMembership({
    cluster: 'test',
    self: { ...processOf(node), address: `addr-${node}`, votes: 1 },
    genesis: ['c', 'a', 'b'].map((node) => ({ node, votes: 1 })),
    // Its operator also names a node that no view knows.
    seeds: ['e', 'a'].map((peer) => ({ node: peer, address: `addr-${peer}` })),
    ...options,
    record,
    random: createRandom('lone voter'),
  })

  const begin = (store: Extract<MembershipOutput, { kind: 'store' }>): void => {
    write = store.write
    if (isDiskHung) return
    disk = store.record
    machine.handle({ kind: 'stored', write }, now)
  }

  const drain = (): readonly unknown[] => {
    const orders: unknown[] = []
    while (true) {
      const drained = machine.drain()
      if (drained.length === 0) return orders
      orders.push(...drained)
      for (const output of drained) if (output.kind === 'store') begin(output)
    }
  }

  const hear = (from: string, body: object, envelope: object = {}): readonly unknown[] => {
    const epoch = machine.view?.epoch ?? disk?.view?.epoch ?? 0
    const { life, ...rest } = { life: 0, ...envelope }
    const fields = {
      cluster: 'test',
      ...(epoch === 0 ? {} : { clusterId: 'x' }),
      epoch,
      address: `addr-${from}`,
      storageId: `disk-${from}`,
      ...body,
      ...rest,
    }
    const present = Object.entries(fields).filter(([, value]) => value !== undefined)
    const message = Object.fromEntries(present)
    machine.handle({ kind: 'received', from: processOf(from, life), message }, now)
    return drain()
  }

  const passAlone = (ms: number): readonly unknown[] => {
    const orders: unknown[] = []
    const until = now + ms
    for (let wakes = 0; now < until; wakes += 1) {
      if (wakes > 100 + ms) throw new Error('the voter never sleeps')
      now = Math.min(until, Math.max(now, machine.deadline() ?? until))
      machine.handle({ kind: 'tick' }, now)
      orders.push(...drain())
    }
    return orders
  }

  const pass = (ms: number): readonly unknown[] => {
    const orders: unknown[] = []
    const until = now + ms
    while (now < until) {
      orders.push(...passAlone(Math.min(until, nextBeat) - now))
      if (now < nextBeat) continue
      nextBeat = now + 400
      for (const peer of ['a', 'c'])
        if (peer !== node) orders.push(...hear(peer, { kind: 'heard' }))
    }
    return orders
  }

  machine.handle({ kind: 'tick' }, now)
  drain()
  return {
    machine,
    hear,
    pass,
    passAlone,
    hangDisk() {
      isDiskHung = true
    },
    answerDisk() {
      machine.handle({ kind: 'stored', write }, now)
      return drain()
    },
    get now() {
      return now
    },
    get role() {
      return machine.status(now).role
    },
    get disk() {
      return disk
    },
  }
}

/** How often the voter wakes in so long a time while nobody is heard; 100 when it never sleeps. */
export function wakesIn(voter: LoneVoter, ms: number): number {
  const end = voter.now + ms
  let wakes = 0
  for (; voter.now < end && wakes < 100; wakes += 1) {
    voter.passAlone((voter.machine.deadline() ?? end) - voter.now)
  }
  return wakes
}

export type Body = Pick<MembershipMessage, 'kind'>

/** The messages among the orders, without their envelopes: `[to, body]`. */
export function said(orders: readonly unknown[]): readonly (readonly [string, Body])[] {
  return orders.flatMap((order) => {
    const output = order as { kind: string; to: { node: string }; message: MembershipMessage }
    if (output.kind !== 'send') return []
    const {
      cluster: _,
      clusterId: _i,
      epoch: _e,
      address: _a,
      storageId: _s,
      polled: _p,
      ...body
    } = output.message
    return [[output.to.node, body] as const]
  })
}

/** The nodes to which a message of that kind goes. */
export function sentTo(orders: readonly unknown[], kind: Body['kind']): readonly string[] {
  return said(orders).flatMap(([to, body]) => (body.kind === kind ? [to] : []))
}

/** The first ballot that the voter names. */
export function ballotIn(orders: readonly unknown[]): object | undefined {
  return said(orders).flatMap(([, body]) => ('ballot' in body ? [body.ballot as object] : []))[0]
}

export function factsIn(orders: readonly unknown[]): readonly MembershipFact[] {
  const outputs = orders as readonly MembershipOutput[]
  return outputs.flatMap((output) => (output.kind === 'observed' ? [output.fact] : []))
}
