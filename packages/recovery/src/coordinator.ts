/**
 * Coordinates one node's lock recovery after a view change.
 *
 *     view installed    1. install         stop the affected resources; all others keep granting
 *                       2. transfers       send this node's state to the new masters and directory nodes
 *                       3. transfers-done  notify every member that all transfers are sent
 *                       4. resume          resend pending calls, after the transfers
 *     view activated    5. activate        removed members are guaranteed to have stopped: free their locks here
 *     both, and step 3  6. open            grant on the resources that this node took over
 *     of every member   7. opened          notify each leaving member that this node has opened
 *
 * Step 4 waits only for the lock transfers, so it precedes step 3 when many directory entries remain to be
 * sent.
 *
 * Steps 1 to 4 only relinquish and report, so they need no active view. While its lease is valid, a node
 * keeps mastering the resources that did not move; another node opens them only after this one has handed
 * them over or its lease has expired. Steps 5 and 6 take over from other nodes, so they need an active view.
 *
 * Invariants, each checked in simulation:
 *
 * - R1: A node grants nothing that it took over until every member has reported its locks. Otherwise a lock
 *   that a survivor still holds would be granted twice.
 * - R2: A node grants nothing that it took over, and frees no lock of a removed member, until the view is
 *   active. Otherwise a partitioned member that is unaware of its eviction would hold a lock at the same time
 *   as its successor.
 * - R3: A newer view supersedes the recovery, and `transfers-done` of an older view is ignored. Otherwise a
 *   new master would open without the newer view's transfers.
 * - R4: Every member gets one `transfers-done` per view, after all of the sender's transfers. If a newer view
 *   comes first, only that view's is sent. Without it a new master would wait forever, or open too early.
 * - R5: A transfer is passed to the tables whatever its epoch, because they know which takeovers still stand.
 *   A resource taken over in an active view keeps its master in the next, so its transfers are not resent,
 *   and the originals may arrive after that next view is installed.
 * - R6: A step may take many event-loop turns, during which nothing else reaches the tables (`isBusy`).
 *   Otherwise a call would see some locks in the old view and some in the new.
 *
 * Steps 2 to 4 follow the order of Linux dlm (`ls_recover`: masters, locks, waiters). R1 replaces its
 * cluster-wide barriers, so a node waits only for what it needs.
 */

import type { Epoch, Instant, Machine, NodeId } from '@holdfast/primitives'
import { invariant, unreachable } from '@holdfast/primitives/internal'
import type { RecoveryMessage } from './messages.ts'
import { decodeRecoveryMessage, transferRecordsMax } from './messages.ts'
import type { LockTables, RecoveryView, TableTransfer } from './tables.ts'

/** An input to recovery. */
export type RecoveryInput =
  | { readonly kind: 'view-installed'; readonly view: RecoveryView }
  /**
   * The installed view is active, so this node may take over. Give this input only while the node's own
   * lease is valid.
   */
  | { readonly kind: 'view-activated'; readonly epoch: Epoch }
  /** The next chunk of a step, or of the transfers, is due. */
  | { readonly kind: 'tick' }
  /** A message of a member of the installed view. The caller drops all others. */
  | { readonly kind: 'received'; readonly from: NodeId; readonly message: unknown }

/** Messages for the caller to send, and recovery progress events. */
export type RecoveryOutput =
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: RecoveryMessage }
  /** The tables of this node are complete in this view. */
  | { readonly kind: 'recovered'; readonly epoch: Epoch }
  /**
   * Every member that stays has opened the resources that this node handed over, so this node may leave.
   */
  | { readonly kind: 'handed-over'; readonly epoch: Epoch }
  | { readonly kind: 'rejected'; readonly from: NodeId; readonly reason: string }

/** The state machine that drives one node's tables through each view change. */
export interface Recovery extends Machine<RecoveryInput, RecoveryOutput> {
  /**
   * True between the chunks of a long step. Meanwhile send recovery only ticks, and the tables nothing (R6).
   * Never true with tables that return no `Rest` and no `hasMoreLocks`.
   */
  isBusy(): boolean
  /** Describes what recovery is waiting for; `undefined` if none is running. */
  describe(): string | undefined
}

/** The recovery of one view: from its installation to that of the next. */
interface Round {
  readonly view: RecoveryView
  /** Members that have sent all their transfers, this node included. */
  readonly transfersDone: Set<NodeId>
  readonly opened: Set<NodeId>
  active: boolean
  open: boolean
}

/** The parts that every step uses. */
interface Context {
  readonly tables: LockTables
  readonly emit: (output: RecoveryOutput) => void
  /** The time of the current input. */
  now: Instant
}

/** A coroutine of recovery steps. Each `yield` ends an event-loop turn. */
type Script = Generator<void, void, Instant>

/** Creates a recovery that drives these tables, and does nothing before the first view. */
export function createRecovery(tables: LockTables): Recovery {
  let round: Round | undefined
  let script: Script | undefined
  let outputs: RecoveryOutput[] = []
  const context: Context = {
    tables,
    emit: (output) => void outputs.push(output),
    now: 0,
  }

  return {
    handle(input: RecoveryInput, now: Instant): void {
      invariant(script === undefined || input.kind === 'tick', 'a busy recovery gets only ticks') // R6
      context.now = now
      if (input.kind === 'view-installed') round = newRound(input.view)
      if (round === undefined) return
      script ??= scriptFor(input, round, context)
      if (script.next(now).done === true) script = undefined
    },
    isBusy: () => script !== undefined,
    drain() {
      const taken = outputs
      outputs = []
      return taken
    },
    deadline: () =>
      script !== undefined || (round !== undefined && hasMoreToSend(round))
        ? context.now
        : undefined,
    describe: () => (round === undefined ? undefined : describeRound(round)),
  }
}

function newRound(view: RecoveryView): Round {
  return { view, transfersDone: new Set(), opened: new Set(), active: false, open: false }
}

function scriptFor(input: RecoveryInput, round: Round, context: Context): Script {
  switch (input.kind) {
    case 'view-installed':
      return onViewInstalled(round, context)
    case 'tick':
      return sendBatch(round, context)
    case 'view-activated':
      return onViewActivated(round, input.epoch, context)
    case 'received':
      return onReceived(round, input.from, input.message, context)
    default:
      return unreachable(input)
  }
}

function* onViewInstalled(round: Round, context: Context): Script {
  yield* context.tables.install(round.view, context.now) ?? []
  yield* sendBatch(round, context)
  yield* context.tables.resume() ?? []
}

function hasMoreToSend({ view, transfersDone }: Round): boolean {
  return !transfersDone.has(view.self)
}

/** Sends the next batch of transfers, and after the last one `transfers-done` to every member. */
function* sendBatch(round: Round, context: Context): Script {
  const { view, transfersDone } = round
  if (!hasMoreToSend(round)) return
  let batch = context.tables.transfers()
  for (; batch.hasMoreLocks === true; batch = context.tables.transfers()) {
    yield sendTransfers(view, batch.transfers, context)
  }
  sendTransfers(view, batch.transfers, context)
  if (!batch.isOver) return
  for (const member of view.members) {
    if (member.id !== view.self) {
      context.emit({
        kind: 'send',
        to: member.id,
        message: { kind: 'transfers-done', epoch: view.epoch },
      })
    }
  }
  transfersDone.add(view.self)
  yield* tryOpen(round, context)
}

function sendTransfers(
  view: RecoveryView,
  transfers: readonly TableTransfer[],
  context: Context,
): void {
  const chunks = new Map<NodeId, unknown[]>()
  const send = (to: NodeId, records: readonly unknown[]): void =>
    context.emit({ kind: 'send', to, message: { kind: 'transfer', epoch: view.epoch, records } })

  for (const { to, record } of transfers) {
    if (to === view.self) {
      context.tables.accept(view.self, record)
      continue
    }
    const chunk = chunks.get(to) ?? []
    chunk.push(record)
    if (chunk.length < transferRecordsMax) chunks.set(to, chunk)
    else {
      send(to, chunk)
      chunks.delete(to)
    }
  }
  for (const [to, chunk] of chunks) send(to, chunk)
}

function* onViewActivated(round: Round, epoch: Epoch, context: Context): Script {
  if (epoch !== round.view.epoch || round.active) return // R3
  round.active = true
  yield* context.tables.activate(context.now) ?? []
  yield* tryOpen(round, context)
}

function* onReceived(round: Round, from: NodeId, received: unknown, context: Context): Script {
  const message = decodeRecoveryMessage(received)
  if (message === undefined) {
    context.emit({ kind: 'rejected', from, reason: 'not a recovery message' })
    return
  }
  if (message.kind === 'transfer') {
    for (const record of message.records) context.tables.accept(from, record)
    return
  }
  if (message.epoch !== round.view.epoch) return // R3
  switch (message.kind) {
    case 'transfers-done':
      round.transfersDone.add(from)
      yield* tryOpen(round, context)
      break
    case 'opened':
      round.opened.add(from)
      checkHandedOver(round, context)
      break
    default:
      unreachable(message)
  }
}

function* tryOpen(round: Round, context: Context): Script {
  if (round.open) return
  if (!hasAllTransfers(round)) return // R1
  context.tables.transfersDone?.()
  if (!round.active) return // R2
  yield* context.tables.open(context.now) ?? []
  round.open = true
  context.emit({ kind: 'recovered', epoch: round.view.epoch })
  for (const member of round.view.members) {
    if (!member.eligible && member.id !== round.view.self) {
      const message: RecoveryMessage = { kind: 'opened', epoch: round.view.epoch }
      context.emit({ kind: 'send', to: member.id, message })
    }
  }
  checkHandedOver(round, context)
}

function hasAllTransfers(round: Round): boolean {
  return round.view.members.every((member) => round.transfersDone.has(member.id))
}

/**
 * Reports that this node may leave when every member that stays has opened. Until then the tables of this
 * node are the only certain source of the value blocks that it handed over.
 */
function checkHandedOver(round: Round, context: Context): void {
  const { view, opened } = round
  const self = view.members.find((member) => member.id === view.self)
  if (self === undefined || self.eligible || !round.open) return
  const staying = view.members.filter((member) => member.eligible)
  if (staying.every((member) => opened.has(member.id))) {
    context.emit({ kind: 'handed-over', epoch: view.epoch })
  }
}

function describeRound(round: Round): string | undefined {
  if (round.open) return undefined
  const missing = round.view.members.filter((member) => !round.transfersDone.has(member.id))
  const waits: string[] = []
  if (!round.active) waits.push(`view ${round.view.epoch} to become active`)
  if (missing.length > 0) {
    waits.push(`the locks of ${missing.map((member) => `node ${member.id}`).join(', ')}`)
  }
  return `waits for ${waits.join(' and ')}`
}
