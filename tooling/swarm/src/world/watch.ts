/** Turns the events of a world into facts, and gives them to the checkers. */

import type { View } from '@holdfast/membership'
import type { RegisterRequest } from '@holdfast/membership/internal'
import type { NodeInput, NodeMachine, NodeOutput } from '@holdfast/node/internal/machine'
import type { Epoch, Incarnation, Instant } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { LockCall } from '@holdfast/session/internal'
import type { Observer } from '@holdfast/simulator'
import { DefaultMap } from '../base/default-map.ts'
import type {
  AuthorityFact,
  CallFact,
  CopyFact,
  MemberFact,
  OrphanFact,
  Process,
  SessionLease,
} from '../base/facts.ts'
import { parentKey, pathKey } from '../base/path-key.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { Checker, Hooks } from '../checkers/checker.ts'
import type { KnownLocks } from '../checkers/known-locks.ts'
import { WaitObserver } from '../observer/observer.ts'
import { countMessages, RouteReader, type RouteReaderSetup } from '../observer/route-reader.ts'
import { countShortTurns, createCounter, type WorkCounts } from './counts.ts'
import { createFailoverCounter } from './failover-counts.ts'
import { countAdopted, createTimeoutCounter } from './timeout-counts.ts'

export interface Watch {
  readonly observer: Observer<NodeInput, NodeOutput, NodeMachine>
  /** Reports the clients' beliefs to the checkers. */
  readonly tell: Hooks
  /** Reports a request or an unlock that an embedded program has completed synchronously. */
  onShortcut(node: WorldNode, session: number, call: LockCall): void
  /** Reads all tables and sizes. This is too slow to do after each event. */
  inspect(): void
  /** Counts all later epochs as higher than all earlier ones. Call this while no node runs. */
  forgetEpochs(): void
}

export interface WatchSetup extends Pick<RouteReaderSetup, 'afterTurn' | 'nodes'> {
  readonly checkers: (locks: KnownLocks) => readonly Checker[]
  readonly counts: WorkCounts
  readonly now: () => Instant
  /** True once the store may have lost views. A cluster with a new id may then use their epochs again. */
  readonly hasFailedOver: () => boolean
  readonly isLeftOut: (node: WorldNode) => boolean
  readonly onSession: (node: WorldNode, output: Extract<NodeOutput, { kind: 'session' }>) => void
  /** Called when a node asks the external fence about a failed node. */
  readonly onFence: (node: WorldNode, ghost: Extract<NodeOutput, { kind: 'fence' }>) => void
  readonly onRequest: (node: WorldNode, request: RegisterRequest) => void
  /** Called when a recovery waits for the sessions of lost nodes, at most for so long. */
  readonly onAwaiting: (forMs: number) => void
  readonly onWrite: (node: WorldNode, record: unknown) => void
  readonly onEnd: (node: WorldNode, why: 'crash' | 'stop') => void
}

const COUNTERS = [createCounter, createFailoverCounter, createTimeoutCounter]

export function createWatch(setup: WatchSetup): Watch {
  const { counts, now } = setup
  const waitObserver: WaitObserver = new WaitObserver({ now, tell: (fact) => tell.onWaits(fact) })
  const counters = COUNTERS.map((create) => create(counts))
  const tell = combineCheckers([...counters, ...setup.checkers(waitObserver.locks)])
  const nodes = (): readonly WorldNode[] => setup.nodes().filter((node) => !setup.isLeftOut(node))
  const routes = new RouteReader({ ...setup, tell, nodes })
  /** The lease expiry of each process. */
  const leases = new DefaultMap<Incarnation, SessionLease>(() => ({ until: 0 }))
  const installed = new Map<Incarnation, Epoch>()
  const decided = new Set<Epoch>()
  let forgotten: Epoch = 0
  const offsets = new DefaultMap<string, Epoch>(() =>
    setup.hasFailedOver() ? Math.max(0, ...decided) : 0,
  )
  const offsetOf = ({ machine }: WorldNode): Epoch =>
    forgotten + (machine?.view === undefined ? 0 : offsets.of(machine.view.clusterId))

  const noteInstalled = (node: WorldNode): void => {
    const process = processOf(node)
    const view = node.machine?.view
    if (view === undefined || installed.get(process.incarnation) === view.epoch) return
    installed.set(process.incarnation, view.epoch)
    const epoch = offsetOf(node) + view.epoch
    if (!decided.has(epoch)) counts.viewChanges += 1
    if (!decided.has(epoch) && view.ghosts.length > 0) counts.evictions += 1
    decided.add(epoch)
    const members: readonly MemberFact[] = view.members
    const timeline = view.store?.timeline ?? (setup.hasFailedOver() ? 'after the loss' : undefined)
    tell.onInstalled({ at: now(), process, epoch, members, content: viewText(view), timeline })
  }
  return {
    observer: {
      ...observeSessions(setup, { tell, waitObserver, routes }),
      onTurn: countShortTurns(counts),
      onStart() {
        counts.starts += 1
      },
      onHandled(node, input) {
        waitObserver.afterTurn(node, input)
        routes.onHandled(node)
        // A call of a session cannot change what its node may do.
        if (input.kind === 'session-call' || setup.isLeftOut(node)) return
        noteInstalled(node)
        const authority = authorityOf(node, now(), offsetOf(node))
        leases.of(authority.process.incarnation).until = authority.mayContinueUntil
        tell.onPower(authority)
      },
      onEnd(node, why) {
        waitObserver.onEnd(node)
        routes.onEnd(node, why)
        leases.of(processOf(node).incarnation).until = now()
        tell.onEnd({ at: now(), process: processOf(node) })
        setup.onEnd(node, why)
      },
    },
    tell: withKeptOrphans(tell, leases),
    onShortcut: (node, session, call) =>
      reportShortcut([waitObserver, tell], { at: now(), process: processOf(node), session, call }),
    inspect() {
      waitObserver.read()
      routes.read()
      inspect(setup.nodes(), tell)
    },
    forgetEpochs() {
      forgotten = Math.max(0, ...decided)
    },
  }
}

interface Listeners {
  readonly tell: Hooks
  readonly waitObserver: WaitObserver
  readonly routes: RouteReader
}

function observeSessions(
  setup: WatchSetup,
  { tell, waitObserver, routes }: Listeners,
): Pick<Watch['observer'], 'onInput' | 'onOutput'> {
  const { counts, now } = setup
  return {
    onInput(node, input) {
      waitObserver.beforeTurn()
      if (input.kind !== 'session-gone' && input.kind !== 'session-call') return
      const { session } = input
      const fact = { at: now(), process: processOf(node), session, call: callOf(input) }
      if (input.kind === 'session-gone') routes.onSessionEnd(node, session)
      waitObserver.onCall(fact)
      tell.onCall(fact)
    },
    onOutput(node, output) {
      waitObserver.onOutput(node, output)
      routes.onOutput(node, output)
      if (output.kind === 'session') {
        const { session, event } = output
        const fact = { at: now(), process: processOf(node), session, event }
        for (const listener of [tell, waitObserver]) listener.onEvent(fact)
        setup.onSession(node, output)
      } else if (output.kind === 'send') {
        counts.directedReclaims += countMessages(output.packet, 'reclaim-at')
        counts.adoptedEntries += countAdopted(node.machine?.view, output)
      } else if (output.kind === 'fence') setup.onFence(node, output)
      else if (output.kind === 'store') setup.onWrite(node, output.record)
      else if (output.kind === 'register-request') setup.onRequest(node, output)
      else if (output.kind === 'observed') noteObserved({ ...setup, tell, at: now() }, output.fact)
    },
  }
}

function reportShortcut(
  listeners: readonly Pick<Hooks, 'onCall' | 'onEvent'>[],
  { call, ...fact }: CallFact & { readonly call: LockCall },
): void {
  const end =
    call.kind === 'request'
      ? ({ outcome: 'granted', mode: call.mode } as const)
      : ({ outcome: 'unlocked' } as const)
  const event = { kind: 'completion', call: call.call, lock: call.lock, ...end } as const
  for (const listener of listeners) {
    listener.onCall({ ...fact, call })
    listener.onEvent({ ...fact, event })
  }
}

/** An orphan has no client any more, so it lasts as long as its node's lease. */
function withKeptOrphans(tell: Hooks, leases: DefaultMap<Incarnation, SessionLease>): Hooks {
  const kept = (fact: OrphanFact): OrphanFact => {
    const client = `nobody, left by ${fact.belief.client}`
    return { ...fact, belief: { ...fact.belief, client, trust: leases.of(fact.incarnation) } }
  }
  return {
    ...tell,
    onOrphan: (fact) => tell.onOrphan(kept(fact)),
    onOrphanConfirmed: (fact) => tell.onOrphanConfirmed(kept(fact)),
  }
}

type SessionInput = Extract<NodeInput, { kind: 'session-gone' | 'session-call' }>

/** The end of a connection has the same effect as a `close` from its client. */
function callOf(input: SessionInput): SessionCall {
  return input.kind === 'session-gone' ? { kind: 'close', call: 0 } : input.call
}

interface ObservationContext {
  readonly tell: Hooks
  readonly counts: WorkCounts
  readonly at: Instant
}

function noteObserved(
  { tell, counts, at, onAwaiting }: ObservationContext & Pick<WatchSetup, 'onAwaiting'>,
  fact: Extract<NodeOutput, { kind: 'observed' }>['fact'],
): void {
  if (fact.kind === 'recovered') counts.recoveries += 1
  if (fact.kind === 'awaiting-sessions') onAwaiting(fact.waitMs)
  if (fact.kind !== 'locks') return
  const ofLocks = fact.fact as { readonly kind: string; readonly words?: string }
  if (ofLocks.kind === 'deadlock') tell.onDenial({ at, words: ofLocks.words ?? '' })
}

type HookName = keyof Hooks

/** Calls only the checkers that have a hook for a fact, because most facts concern one or two checkers. */
function combineCheckers(checkers: readonly Checker[]): Hooks {
  const hook = <Name extends HookName>(name: Name): Hooks[Name] => {
    type Listener = (...facts: readonly never[]) => void
    const listeners = checkers.flatMap(
      (checker) => (checker[name] as Listener | undefined)?.bind(checker) ?? [],
    )
    const call = (...facts: readonly never[]): void => {
      for (const listener of listeners) listener(...facts)
    }
    return call as Hooks[Name]
  }
  return {
    onInstalled: hook('onInstalled'),
    onPower: hook('onPower'),
    onEnd: hook('onEnd'),
    onCall: hook('onCall'),
    onEvent: hook('onEvent'),
    onAsk: hook('onAsk'),
    onGrant: hook('onGrant'),
    onNoMore: hook('onNoMore'),
    onYield: hook('onYield'),
    onWrite: hook('onWrite'),
    onLoss: hook('onLoss'),
    onKept: hook('onKept'),
    onFailover: hook('onFailover'),
    onReclaim: hook('onReclaim'),
    onRoute: hook('onRoute'),
    onBlockedFailover: hook('onBlockedFailover'),
    onForgotten: hook('onForgotten'),
    onSettled: hook('onSettled'),
    onWritten: hook('onWritten'),
    onOrphan: hook('onOrphan'),
    onOrphanConfirmed: hook('onOrphanConfirmed'),
    onAdopting: hook('onAdopting'),
    onPurging: hook('onPurging'),
    onWaits: hook('onWaits'),
    onDenial: hook('onDenial'),
    onTables: hook('onTables'),
    onSizes: hook('onSizes'),
    onCompleted: hook('onCompleted'),
    onRefused: hook('onRefused'),
  }
}

function processOf(node: WorldNode): Process {
  return { node: node.name, incarnation: node.incarnation as Incarnation }
}

function authorityOf(node: WorldNode, at: Instant, forgotten: Epoch): AuthorityFact {
  const { membership, view } = node.machine as NodeMachine
  const local = node.localNow()
  const leaseEnds = (): Instant => node.clock.virtual(local + membership.leaseRemaining(local))
  const continues = membership.mayContinue(local)
  const until = continues ? leaseEnds() : at
  return {
    at,
    process: processOf(node),
    epoch: forgotten + (view?.epoch ?? 0),
    members: view?.members ?? [],
    mayContinueUntil: until,
    mayTakeOverUntil: membership.mayTakeOver(local) ? until : at,
  }
}

const LINK_MESSAGES_MAX = 100_000
const SESSIONS_MAX = 10_000

function inspect(nodes: readonly WorldNode[], tell: Hooks): void {
  const tables = []
  for (const node of nodes) {
    const { machine } = node
    if (machine === undefined || machine.stopped) continue
    // The tables are halfway between two views.
    if (machine.recovery.isBusy()) continue
    machine.engine.checkInvariants()
    const process = processOf(node)
    tell.onSizes({
      process,
      sizes: [
        { what: 'link messages', size: machine.linkPending, max: LINK_MESSAGES_MAX },
        { what: 'sessions', size: machine.sessionCount, max: SESSIONS_MAX },
      ],
    })
    // A suspended machine does not act. Its driver's guard ends the lease before the machine acts again.
    if (node.state !== 'suspended' && machine.membership.mayContinue(node.localNow())) {
      tables.push({ process, copies: copiesOf(machine) })
    }
  }
  tell.onTables({ tables })
}

function copiesOf(machine: NodeMachine): readonly CopyFact[] {
  const copies: CopyFact[] = []
  for (const held of machine.engine.held()) {
    const { resource, session, lock, granted: mode, range, owner, token, orphan } = held
    const { unlocking } = held
    if (mode === undefined || resource.space === '') continue
    const [key, above] = [pathKey(resource), parentKey(resource)]
    const claim = { mode, range, owner, token }
    const stays = orphan && !unlocking && machine.engine.isOrphan(session, lock)
    copies.push({ resource: key, above, session, lock, ...claim, orphan, stays, unlocking })
  }
  return copies
}

function viewText(view: View): string {
  const members = view.members.map(
    ({ node, id, incarnation, joined, leaving }) =>
      `${node}=${id}#${incarnation}@${joined}${leaving ? ' leaving' : ''}`,
  )
  const voters = view.voters.map(({ node, storageId, votes }) => `${node}/${storageId}:${votes}`)
  const ghosts = view.ghosts.map(({ node, incarnation }) => `${node}#${incarnation}`)
  const head = `${view.clusterId} last active ${view.lastActive} tie breaker ${view.tieBreaker ?? 'none'}`
  return `${head} [${members.join(', ')}] voters [${voters.join(', ')}] ghosts [${ghosts.join(', ')}]`
}
