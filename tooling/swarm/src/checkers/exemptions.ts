/**
 * All cases in which the swarm accepts what it otherwise reports as a violation. Each quotes the documented
 * limitation that allows it, and a test verifies the quote. The summary of a run counts the uses.
 */
import type { Random } from '@holdfast/primitives/internal'
import { DefaultMap } from '../base/default-map.ts'
import type { CallFact, EventFact } from '../base/facts.ts'
import type { Checker } from './checker.ts'

interface Exemption<Facts> {
  /** A quote from the manual. */
  readonly limit: string
  applies(facts: Facts): boolean
}

/** Which losses the world's faults may cause, as in its options. */
interface Faults {
  readonly mayLose: 'nothing' | 'no lock' | undefined
}

function when<Facts>(limit: string, applies: (facts: Facts) => boolean): Exemption<Facts> {
  return { limit, applies }
}

export const EXEMPTIONS = {
  // --- a conflicting lock is granted before the holder learns of its loss ---
  'suspended-holder': when<{ hostState: string | undefined }>(
    'its program finds the lock lost when it wakes',
    ({ hostState }) => hostState === 'suspended',
  ),
  'stalled-holder': when<{ isStalled: boolean; readHeld(): boolean }>(
    'so they are right even when timers fire late',
    ({ isStalled, readHeld }) => isStalled && !readHeld(),
  ),

  // --- recovery gets twice the time ---
  'backlog-of-views': when<{ wasBusyThroughout: boolean }>(
    'It skips no view, so it falls behind',
    ({ wasBusyThroughout }) => wasBusyThroughout,
  ),

  // --- a lock is lost ---
  'lock-lost-in-faults': when<Faults & { exceedsTolerance: boolean }>(
    'It stays, if the client reaches a node within',
    ({ mayLose, exceedsTolerance }) => exceedsTolerance && mayLose === undefined,
  ),
  'granted-unregistered': when<
    Faults & { wasGrantedInFailure: boolean; exceedsStallTolerance: boolean }
  >(
    'before its session is registered',
    ({ mayLose, wasGrantedInFailure, exceedsStallTolerance }) =>
      mayLose !== 'nothing' && wasGrantedInFailure && exceedsStallTolerance,
  ),
  'granted-before-cancel': when<{ wasAwaiting: boolean }>(
    'unless a recovery grants them',
    ({ wasAwaiting }) => wasAwaiting,
  ),
  'revoked-by-operator': when<{ reason: string; hadRevocation: boolean }>(
    'revokes all locks of one program',
    ({ reason, hadRevocation }) => reason === 'revoked' && hadRevocation,
  ),
  'held-too-long': when<{ message: string }>(
    'That long after the grant, the lock is',
    ({ message }) => message.includes('longer than its maxHoldMs'),
  ),
  'failed-over-without-right': when<{ reason: string; wasDenied: boolean }>(
    'those locks are lost, with the reason `revoked`',
    ({ reason, wasDenied }) => reason === 'revoked' && wasDenied,
  ),
  'other-attributes': when<{ detail: string; reopenings: Reopenings }>(
    'opens `jobs` with other attributes, and these win',
    ({ detail, reopenings }) =>
      detail.includes('open with other attributes') && reopenings.isAbandonedAndRefused,
  ),
  'failed-over-through-lost-view': when<{ detail: string; awaitsLostView?(): boolean }>(
    'still lists a lock that was unlocked on the other side',
    ({ detail, awaitsLostView }) =>
      detail.startsWith('no master has') && awaitsLostView?.() === true,
  ),

  // --- a call fails, or its outcome is unknown ---
  'call-failed-in-faults': when<Faults & { exceedsStallTolerance: boolean }>(
    'The session ended while the call waited',
    ({ mayLose, exceedsStallTolerance }) => mayLose !== 'nothing' && exceedsStallTolerance,
  ),
  /** A query of web locks during a long recovery. */
  'needed-each-node': when<Faults & { hadFailure: boolean }>(
    'A query gives up on a recovery that failures prolong',
    ({ mayLose, hadFailure }) => mayLose !== 'nothing' && hadFailure,
  ),
  'only-node-away': when<Faults & { triedAddresses: number }>(
    'No node accepted the program',
    ({ mayLose, triedAddresses }) => mayLose !== 'nothing' && triedAddresses === 1,
  ),
  'paused-while-opening': when<{ wasJustPaused: boolean; isOpening: boolean }>(
    'stopped for seconds while it opens a session',
    ({ wasJustPaused, isOpening }) => wasJustPaused && isOpening,
  ),
  'conversion-in-doubt': when<{ hasLimit: boolean }>(
    'A conversion times out while the node does not answer',
    ({ hasLimit }) => hasLimit,
  ),
  'purge-interrupted': when<{ isInDoubt: boolean; message: string }>(
    'fails over while its `purge`',
    ({ isInDoubt, message }) => isInDoubt || message.includes('the cluster has changed'),
  ),
  /** The new node had no capacity for a replayed request, so the replayed unlock finds no lock. */
  'repeated-unlock-refused': when<{ reason: string; wasRequestOverQuota: boolean }>(
    'then `LockQuotaError`',
    ({ reason, wasRequestOverQuota }) =>
      wasRequestOverQuota && reason.startsWith('there is no lock'),
  ),
  /** `sessions`: how many have sent the request. */
  'own-unheard-grant': when<Faults & { sessions: number }>(
    'The client asks again, and meets its own first lock',
    (facts) => facts.sessions > 1,
  ),

  // --- a request loses its queue position ---
  'place-lost-in-faults': when<
    Faults & { failedBeforeQueued: boolean; mayHaveLostSession: boolean }
  >(
    'before the client has learned its queue position',
    ({ mayLose, failedBeforeQueued, mayHaveLostSession }) =>
      mayLose !== 'nothing' && (failedBeforeQueued || mayHaveLostSession),
  ),
  'failed-over-before-queued': when<{ hasFailedOver: boolean }>(
    'before the client has learned its queue position',
    ({ hasFailedOver }) => hasFailedOver,
  ),
  'request-ended-unheard': when<{ mayHaveEnded: boolean; deadlocksSince: number }>(
    'but the reply was lost',
    ({ mayHaveEnded, deadlocksSince }) => mayHaveEnded || deadlocksSince > 0,
  ),

  // --- an eviction is undone ---
  'view-lost-in-failover': when<{ isOfOtherTimeline: boolean; wasActive: boolean }>(
    'failover may lose writes',
    ({ isOfOtherTimeline, wasActive }) => isOfOtherTimeline && !wasActive,
  ),

  // --- values and orphans ---
  'unordered-writers': when<{ hadSeveralWriters: boolean }>(
    'Two writers share a resource',
    ({ hadSeveralWriters }) => hadSeveralWriters,
  ),
  'nameless-orphan': when<{ hasEndedInFailover: boolean }>(
    'may show the orphan without the name of its program',
    ({ hasEndedInFailover }) => hasEndedInFailover,
  ),

  // --- These apply beforehand, so their counts include cases that would have passed. ---
  'orphan-may-return': when<{ isAdopterLost: boolean }>(
    'The orphan is back, and blocks others',
    ({ isAdopterLost }) => isAdopterLost,
  ),
  'orphan-beside-adopter': when<{ conflicts: boolean }>(
    'fails over with a lock that does not conflict with the orphan',
    ({ conflicts }) => !conflicts,
  ),
  'dial-in-turn': when<{ mustOutlastOutage(): boolean; wasTried: boolean }>(
    'a load balancer that picks nodes at random',
    ({ mustOutlastOutage, wasTried }) => wasTried && mustOutlastOutage(),
  ),
  'node-stays-full': when<{ locks: number; locksMax: number | undefined }>(
    'then `LockQuotaError`',
    ({ locks, locksMax }) => locksMax !== undefined && locks >= locksMax,
  ),
  'disk-spared': when<{ couldFoundAnew: boolean }>(
    'All initial voters lose their disks',
    ({ couldFoundAnew }) => couldFoundAnew,
  ),
}

export type ExemptionName = keyof typeof EXEMPTIONS
export type ExemptionCounts = Partial<Record<ExemptionName, number>>
type FactsOf<Name extends ExemptionName> = Parameters<(typeof EXEMPTIONS)[Name]['applies']>[0]

/**
 * True when the exemption applies. That counts as a use, so call it only after the check itself has failed.
 */
export type IsExempt = <Name extends ExemptionName>(
  name: Name,
  facts: Omit<FactsOf<Name>, keyof WorldFacts>,
) => boolean

interface WorldFacts extends Faults {
  readonly reopenings: Reopenings
  /** True while the newest view lists a member that may have gone on in a view that the store has lost. */
  awaitsLostView?(): boolean
}

export function createExemptions(
  counts: ExemptionCounts = {},
  world: WorldFacts = { mayLose: undefined, reopenings: new Reopenings() },
): IsExempt {
  return (name, facts) => {
    const exemption: Exemption<object> = EXEMPTIONS[name]
    if (!exemption.applies({ ...facts, ...world })) return false
    counts[name] = (counts[name] ?? 0) + 1
    return true
  }
}

/** For `other-attributes`: tracks the lockspaces that sessions reopen after a failover. */
export class Reopenings implements Checker {
  readonly name = 'reopenings'
  /** Per session, the lockspaces whose reopening is unanswered. */
  readonly #pending = new DefaultMap<number, Set<string>>(() => new Set())
  readonly #abandoned = new Set<string>()
  readonly #refused = new Set<string>()

  /** True when one session has gone before its lockspace was open again, and another was refused while it opened the same one. */
  get isAbandonedAndRefused(): boolean {
    return [...this.#refused].some((space) => this.#abandoned.has(space))
  }

  onCall({ session, call }: CallFact): void {
    if (call.kind === 'open-space' && call.again === true) this.#pending.of(session).add(call.space)
    if (call.kind === 'leave-space' && this.#pending.get(session)?.has(call.space) === true)
      this.#abandoned.add(call.space)
    if (call.kind === 'close') this.#end(session, this.#abandoned)
  }

  onEvent({ session, event }: EventFact): void {
    if (event.kind === 'space') this.#pending.get(session)?.delete(event.space)
    if (event.kind === 'refused' && event.reason.includes('other attributes'))
      this.#end(session, this.#refused)
    if (event.kind === 'closed')
      this.#end(session, event.reason === 'refused' ? this.#refused : this.#abandoned)
  }

  #end(session: number, outcome: Set<string>): void {
    for (const space of this.#pending.get(session) ?? []) outcome.add(space)
    this.#pending.delete(session)
  }
}

/**
 * For `dial-in-turn`: picks nodes at random, as a load balancer does. A client that must keep its locks through more than
 * a routine event picks like the client library, which tries each address before it repeats one.
 */
export function createNodePicker<Node>(
  random: Random,
  isExempt: IsExempt,
  mustOutlastOutage: () => boolean,
): (nodes: readonly Node[]) => Node {
  const tried = new Set<Node>()
  return (nodes) => {
    if (nodes.every((node) => tried.has(node))) tried.clear()
    const untried = nodes.filter((node) => !tried.has(node))
    const wasTried = untried.length < nodes.length
    const node = random.pick(
      isExempt('dial-in-turn', { mustOutlastOutage, wasTried }) ? untried : nodes,
    )
    tried.add(node)
    return node
  }
}
