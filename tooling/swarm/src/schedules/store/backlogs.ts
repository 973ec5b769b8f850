/** A large backlog of tickets, on slow nodes or a small heap. It must cost no bystander a lock. */
import type { SessionEvent } from '@holdfast/session'
import type { WorldNode } from '../../base/world-node.ts'
import { Violation } from '../../checkers/checker.ts'
import { restartGracefully } from '../../faults/absences.ts'
import { missingView } from '../../world/conditions.ts'
import type { SwarmOptions } from '../../world/options.ts'
import type { Carried } from '../../world/packet-path.ts'
import { hasRows } from '../../world/store/registers.ts'
import { Holder } from '../script/holder.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import type { Stage } from '../script/stage.ts'
import { once } from './store-failovers.ts'
import { stagedOnStore } from './store-worlds.ts'

const BACKLOG = 8_000
/** So many locks carry the tickets, and each has one call under way. */
const LOCKS = 200
const ROUND_LEASES = 60
/** Room for under 1,000 tickets. */
const SMALL_BYTES = 2_000_000
const SMALL_ENTRIES_MAX = 3_000

function prepare(
  options: SwarmOptions,
  isOnStore = options.seed % 2 === 1 && hasRows(options),
): SwarmOptions {
  const plain = { ...options, clients: [], clientLatencyMs: 2, inMemory: [], portion: 1_000 }
  const world = isOnStore ? stagedOnStore(plain, 3) : staged(plain, voters(3))
  // All at once would take as long as two evictions.
  const entryMs = (2 * options.timing.suspectMs) / BACKLOG
  return { ...world, entryMs, tokensPerView: 2 ** 27, path: { ...world.path, ordered: true } }
}

/** Makes tickets until it has the backlog, or one is refused. They expire at the end of the round. */
function fill(stage: Stage, node: WorldNode, then: (refusal?: string) => void): void {
  const { world, random, promiseMs } = stage
  const space = 'backlog'
  let [calls, made, open] = [0, 0, 0]
  let refusal: string | undefined
  const lockOf = new Map<number, number>()
  const reserve = (held: number): void => {
    const [call, forMs] = [++calls, Math.round(ROUND_LEASES * promiseMs)]
    lockOf.set(call, held)
    connection.call({ kind: 'reserve', call, space, id: `r.${call}`, held, forMs, isMarker: false })
  }
  const next = (held: number): void => {
    if (refusal === undefined && ++made <= BACKLOG) reserve(held)
    else if (--open === 0) {
      connection.call({ kind: 'close', call: ++calls })
      stage.after(promiseMs, () => then(refusal))
    }
  }
  const onEvent = (event: SessionEvent): void => {
    if (event.kind === 'refused') refusal = event.reason
    if (event.kind === 'completion') next(event.lock)
    if (event.kind !== 'reserved' && event.kind !== 'refused') return
    const held = lockOf.get(event.call) ?? 0
    if (event.kind === 'reserved' && event.outcome === 'retry') reserve(held)
    else next(held)
  }
  const ignore = (): void => undefined
  const connection = world.connect(node, space, random, {
    onEvent,
    onExpired: ignore,
    onCut: ignore,
  })
  const ping = (): void => {
    connection.call({ kind: 'ping', call: ++calls, sent: 0 })
    if (open > 0) stage.after(promiseMs / 6, ping)
  }
  open = LOCKS
  ping()
  for (let lock = 1; lock <= LOCKS; lock += 1) {
    const terms = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
    const resource = { space, name: `order ${lock}` }
    connection.call({ kind: 'request', call: ++calls, lock, resource, ...terms })
  }
}

/** No node may be evicted until the returned function has checked that their holders have kept all locks. */
function watchBystanders(stage: Stage, nodes: readonly WorldNode[]): () => void {
  const holders = nodes.map((node) => new Holder(stage, node, node.name))
  const evicted = (): string | undefined =>
    nodes.map(({ machine }) => machine?.view?.reason).find((why) => why?.includes('evicted'))
  let isWatching = true
  stage.when(
    () => !isWatching || evicted() !== undefined,
    () => isWatching && fail(`under a backlog, ${evicted()}`),
  )
  return () => {
    isWatching = false
    for (const holder of holders) holder.assertHolds('under a backlog', 'lost-lock')
  }
}

/** Returns a count of the entries that nodes send each other from now on, as rows or in the log. */
function countEntries({ world, atEnd }: Stage): () => number {
  let count = 0
  atEnd(
    world.simulation.network.install(({ packet }) => {
      const { datagrams = [], link } = (packet as Carried & { kind: 'value' }).packet
      for (const { message } of link?.messages ?? []) count += Object(message).rows?.length ?? 0
      for (const { changes } of datagrams.flatMap((one) => Object(one).batches ?? []))
        count += changes.length
      return 'pass'
    }),
  )
  return () => count
}

function fail(sentence: string): never {
  throw new Violation('backlog', sentence)
}

function missingBacklog(stage: Stage): string | undefined {
  const lacking = stage.others().find(({ machine }) => machine?.reservationCount !== BACKLOG)
  return lacking ? `${lacking.name} lacks the backlog` : missingView(stage.world, stage.others())
}

/** One node is replaced. Then all stop and start, so the first must read the backlog and send it to the others. */
const onSlowNodes = once('backlog-on-slow-nodes', ROUND_LEASES, prepare, (stage, leader) => {
  const { world, random, promiseMs } = stage
  const restartAll = (): void => {
    for (const node of stage.others()) stage.restart(node)
    const hasBegun = (): boolean => stage.others().some((one) => one.machine?.reservationCount)
    stage.when(hasBegun, () => {
      const members = stage.others().map((node) => ({ node, incarnation: node.incarnation }))
      stage.expect(12 * promiseMs, () => {
        const lost = members.find(({ node, incarnation }) => node.incarnation !== incarnation)
        return lost ? `${lost.node.name} was evicted while it caught up` : missingBacklog(stage)
      })
    })
  }
  fill(stage, leader, () => {
    const replaced = random.pick(stage.others())
    const assertNoHarm = watchBystanders(stage, stage.others(replaced))
    const sent = countEntries(stage)
    stage.after(promiseMs, () => restartGracefully(world, replaced))
    stage.after(12 * promiseMs, () => {
      const lacking = missingBacklog(stage)
      if (lacking !== undefined) fail(lacking)
      if (sent() > 2.5 * BACKLOG) fail(`a replacement has moved ${sent()} of ${BACKLOG} entries`)
      assertNoHarm()
      restartAll()
    })
  })
})

/** A voter has missed the whole backlog, and is a long way off. */
const toAFarVoter = once(
  'backlog-to-a-far-voter',
  ROUND_LEASES,
  (options) => {
    const nodes = [...voters(2), { name: 'n3', votes: 1, witness: true }]
    const { path } = prepare(options, false)
    const latency = { kind: 'constant', ms: options.timing.heartbeatMs / 20 } as const
    return { ...staged(prepare(options, false), nodes), path: { ...path, latency } }
  },
  (stage) => {
    const { world } = stage
    const witness = stage.node('n3')
    stage.abandon(witness)
    witness.crash()
    const logged = (): number => Object(world.lastWrites.get('n3')).reservations?.length ?? 0
    fill(stage, stage.node('n1'), () => {
      const before = logged()
      const sent = countEntries(stage)
      witness.start()
      stage.when(
        () => logged() > before,
        () =>
          stage.expect(world.options.timing.heartbeatMs * 1.5, () =>
            sent() < BACKLOG ? `only ${sent()} entries of the log have moved` : undefined,
          ),
      )
    })
  },
)

/** The small node limits the backlog. Or it is away meanwhile, and must then leave again in order. */
const onASmallHeap = once(
  'backlog-on-a-small-heap',
  ROUND_LEASES,
  (options) => ({ ...prepare(options), smallHeap: { node: 'n3', backlogBytes: SMALL_BYTES } }),
  (stage) => {
    const { world, promiseMs } = stage
    const [small, isAway] = [stage.node('n3'), world.options.seed % 4 > 1]
    const assertNoHarm = watchBystanders(stage, stage.others(small))
    stage.when(
      () => (small.machine?.reservationCount ?? 0) > SMALL_ENTRIES_MAX,
      () => fail('n3 has more reservations than fit into its heap'),
    )
    if (isAway) stage.abandon(small)
    if (isAway) restartGracefully(world, small)
    stage.after(4 * promiseMs, () =>
      fill(stage, stage.node('n1'), (refusal) => {
        if (isAway && refusal !== undefined) fail(`n3 is away, and yet ${refusal}`)
        if (!isAway && !refusal?.includes('node n3')) fail(`the last ticket got: ${refusal}`)
        small.start()
        stage.after(6 * promiseMs, () => {
          if (isAway && small.state !== 'down') fail('n3 is too small, and has not stopped')
          assertNoHarm()
        })
      }),
    )
  },
)

export const backlogs: readonly Schedule[] = [onSlowNodes, toAFarVoter, onASmallHeap]
