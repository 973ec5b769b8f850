/**
 * Tells a busy lock from an unavailable cluster, after a master has denied a call or let it time out.
 *
 * Invariant: the master's word alone proves nothing, because it counts the locks of a dead node until the recovery. So
 * *busy* needs a later answer from the node of a holder in the way, or from all members of a recovered cluster. Only
 * slow links are an exception.
 */
import type { Millis } from '@holdfast/primitives'
import { describeAwaited, type LockReport, type NodeStatus } from '@holdfast/session/internal'
import { clearTimeout, performance, setImmediate, setTimeout } from '@holdfast/transport/timers'
import { CallRefusedError, type LockTimeoutError } from '../base/errors.ts'
import { reservedFor } from './reserved-for.ts'
import type { Session } from './session.ts'
import { type BlockedCall, blocks, locksFor, textOfHolder, textOfWaiter } from './who-has.ts'

/** How many pages are read for an error. */
const PAGES_MAX = 4
/** How long a query may take, unless all members have last needed more than half of that. */
const ANSWER_MS: Millis = 250
const SLOW_MS_MAX: Millis = 2_000
/** The limit on pending holder queries per session. The errors of further calls name no holder. */
const QUERIES_MAX = 256
const SILENT = 'a node does not answer'

/** The pause before a call that must not wait asks again, because its denial has proved nothing. */
export const RETRY_MS: Millis = 100

/** Marks the options of a call whose caller does not read the error, so that the client need not name the holder. */
export const WITHOUT_HOLDER: unique symbol = Symbol.for('holdfast.withoutHolder')

export interface Verdict {
  readonly reason: LockTimeoutError['reason']
  /** Who is in the way, or what is wrong with the cluster. */
  readonly detail: string | undefined
}

/**
 * Never rejects. Takes at most `ANSWER_MS`, or the time that the call has left. One answer may end a whole burst, so each
 * verdict waits for its turn.
 */
export async function judge(
  blocked: BlockedCall,
  namesHolder = true,
  leftMs = 0,
): Promise<Verdict> {
  const { session } = blocked
  const limitMs = Math.min(Math.max(ANSWER_MS, leftMs), 4 * SLOW_MS_MAX)
  const verdict = await within(limitMs, findVerdict(blocked, namesHolder))
  await new Promise((begin) => session.host.note({ begin }, 'ending'))
  return verdict ?? verdictWithoutAnswer(session)
}

/** Behind slow links no answer can be in time. So the master's word must do there, unless the node knows of trouble. */
function verdictWithoutAnswer(session: Session): Verdict {
  const isSlow = answerMsOf(session) > ANSWER_MS
  if (isSlow && session.grantsNow()) return { reason: 'busy', detail: undefined }
  return { reason: 'unavailable', detail: SILENT }
}

async function findVerdict(blocked: BlockedCall, namesHolder: boolean): Promise<Verdict> {
  const { session } = blocked
  const asking = shared(session, 'members', () => askMembers(session))
  if (!namesHolder && (await asking) === true) return { reason: 'busy', detail: undefined }
  const locks = await locksInTheWay(blocked)
  const holder = liveHolderIn(locks, blocked)
  if (holder !== undefined) return { reason: 'busy', detail: holder }
  const trouble = (await asking) ?? SILENT
  if (trouble !== true) return { reason: 'unavailable', detail: trouble }
  return { reason: 'busy', detail: textOfHolder(locks, blocked) ?? textOfWaiter(locks, blocked) }
}

/** Describes a holder in the way whose node answers, if there is one. */
export async function findLiveHolder(blocked: BlockedCall): Promise<string | undefined> {
  return liveHolderIn(await locksInTheWay(blocked), blocked)
}

/** Only the holder's own node can name its program. Tickets, markers and orphans outlast any node. */
function liveHolderIn(locks: readonly LockReport[], blocked: BlockedCall): string | undefined {
  const isLive = (lock: LockReport): boolean =>
    blocks(lock, blocked) && Boolean(lock.program ?? lock.orphan ?? reservedFor(lock))
  return textOfHolder(locks.filter(isLive), blocked)
}

/** A partial list will do, because it only has to show a holder. */
async function locksInTheWay(blocked: BlockedCall): Promise<readonly LockReport[]> {
  const { session, resource, mode, range, anyOrder } = blocked
  // Transactions that want the whole resource share a query. An owner has many locks on one name only with
  // ranges.
  const owner = range && blocked.owner
  const key = JSON.stringify([resource, mode, `${range?.start}-${range?.end}`, owner, anyOrder])
  const list = await shared(session, key, () => locksFor({ ...blocked, owner }, PAGES_MAX))
  return list?.items ?? []
}

/** How long all members took to answer each session last. Behind slow links no try would ever end without it. */
const tookMs = new WeakMap<Session, Millis>()

function answerMsOf(session: Session): Millis {
  return Math.max(ANSWER_MS, 2 * (tookMs.get(session) ?? 0))
}

/** True when all members answer and no recovery is under way. Otherwise says what is wrong. */
async function askMembers(session: Session): Promise<true | string> {
  const since = performance.now()
  const status = await session.status({ scope: 'cluster' }).catch((error: unknown) => {
    if (!CallRefusedError.is(error)) throw error
  })
  // The node would refuse each further query, too, so the master's word must do.
  if (status === undefined) return true
  const silent = status.members.find(({ node, counts }) => !counts && node !== status.node)
  const trouble = troubleIn(status) ?? (silent && `${silent.node} does not answer`)
  if (trouble !== undefined) return trouble
  if (!status.active || session.isRecovering) return 'the cluster is recovering'
  tookMs.set(session, Math.min(SLOW_MS_MAX, performance.now() - since))
  return true
}

/** Each session's queries in flight, keyed by their parameters. */
const pendingQueries = new WeakMap<Session, Map<string, Promise<unknown>>>()

/** `undefined` without a timely answer. Many calls may time out at once, so they share queries. */
function shared<Result>(session: Session, key: string, ask: () => Promise<Result>) {
  const open = pendingQueries.getOrInsertComputed(
    session,
    () => new Map<string, Promise<unknown>>(),
  )
  if (!open.has(key) && (open.size < QUERIES_MAX || key === 'members')) {
    const answer = ask()
      .catch(() => undefined)
      .finally(() => open.delete(key))
    open.set(key, within(answerMsOf(session), answer))
  }
  return open.get(key) as Promise<Result | undefined> | undefined
}

/** `undefined` if the answer is late. */
function within<Result>(limitMs: Millis, answer: Promise<Result>): Promise<Result | undefined> {
  const late = Promise.withResolvers<undefined>()
  // After a stall of this program, the answer may lie unread when the timer fires.
  const timer = setTimeout(() => setImmediate(() => late.resolve(undefined)), limitMs)
  return Promise.race([answer, late.promise]).finally(() => clearTimeout(timer))
}

/** Why the cluster cannot grant some names, if the status shows that. */
export function troubleIn(status: NodeStatus): string | undefined {
  const { awaited, trouble, unfenced, store } = status
  if (store?.waitsFor !== undefined && store.waitMs !== undefined) {
    const waits = `the cluster waits for ${store.waitsFor.join(', ')}, whose locks may still hold`
    return `${trouble?.why ?? waits}; the wait ends in ${Math.ceil(store.waitMs / 1_000)} s`
  }
  // A node on a store is often embedded, so the reader of the error is also its operator.
  if (trouble !== undefined) return store ? `${trouble.why}; to help: ${trouble.help}` : trouble.why
  if (unfenced !== undefined)
    return `the cluster waits for the fence to stop ${unfenced.join(' and ')}`
  return awaited && `a recovery ${describeAwaited(awaited)}`
}
