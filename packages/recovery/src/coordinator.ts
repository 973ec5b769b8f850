/**
 * The recovery of one node: the steps that follow a change of the view.
 *
 *   view installed    1. install         stop what the change touches; all other resources are granted as before
 *                     2. transfers       send what this node knows to the new masters and directory nodes
 *                     3. transfers-done  tell every member that all transfers are sent
 *                     4. resume          send pending calls again, behind the transfers
 *   view activated    5. activate        lost members have stopped for certain: free the locks that they had here
 *   both, and step 3  6. open            grant on the resources that this node took over
 *   of every member   7. opened          tell each leaving member that this node has opened
 *
 * Step 4 waits only for the transfers of locks. So it comes before step 3 when many directory entries are left to send.
 *
 * Steps 1 to 4 only give up and report, so they need no active view. While its own lease is valid, a node may
 * go on as the master of resources that did not move. Another node opens them only after this node has handed them
 * over, or has lost its lease. Steps 5 and 6 take over what another node had, so they need an active view.
 *
 * Invariants, each checked in simulation:
 *
 * - R1: A node grants nothing that it took over before every member has reported its locks. Otherwise a
 *   lock that a survivor still has would be granted twice.
 * - R2: A node grants nothing that it took over, and frees no lock of a lost member, before the view is
 *   active. Otherwise a lost member that has not noticed would have a lock together with its successor.
 * - R3: A newer view supersedes the recovery. `transfers-done` of an older view does not count. Otherwise a new
 *   master would open without the transfers for the newer view.
 * - R4: Every member gets one `transfers-done` for each view, behind all transfers of the sender. When a newer
 *   view comes first, only its `transfers-done` is sent. Without `transfers-done` a new master would wait for ever, or
 *   open too early.
 * - R5: A transfer goes to the tables whatever its epoch, because the tables know which takeovers still
 *   hold. A resource that was taken over in an active view keeps its master in the next view, so no node
 *   sends its transfers again. The first ones may arrive after that next view was installed.
 * - R6: A step may take many turns, and nothing reaches the tables meanwhile (`isBusy`).
 *   Otherwise a call would find some locks in the old view and some in the new one.
 *
 * The order of steps 2 to 4 is that of the Linux dlm (`ls_recover`: masters, locks, waiters). R1 replaces
 * its barriers between all nodes, so a node waits only for what it needs.
 */

import type { Epoch, Instant, Machine, NodeId } from '@holdfast/primitives'
import { invariant, unreachable } from '@holdfast/primitives/internal'
import { inSteps, type Tables } from './deprecated.ts'
import type { RecoveryMessage } from './messages.ts'
import { decodeRecoveryMessage, transferRecordsMax } from './messages.ts'
import type { LockTables, RecoveryView, TableTransfer } from './tables.ts'

/** What the caller tells the recovery. */
export type RecoveryInput =
  | { readonly kind: 'view-installed'; readonly view: RecoveryView }
  /**
   * The installed view is active, so this node may take over. Give this input only while the node's own
   * lease is valid.
   */
  | { readonly kind: 'view-activated'; readonly epoch: Epoch }
  /** The next portion of a step, or of the transfers, is due. */
  | { readonly kind: 'tick' }
  /** A message of a member of the installed view. The caller drops all others. */
  | { readonly kind: 'received'; readonly from: NodeId; readonly message: unknown }

/** The messages that the caller must send, and the news of a recovery. */
export type RecoveryOutput =
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: RecoveryMessage }
  /** The tables of this node are complete in this view. */
  | { readonly kind: 'recovered'; readonly epoch: Epoch }
  /**
   * Every member that stays has opened the resources that this node handed over, so this node may leave.
   */
  | { readonly kind: 'handed-over'; readonly epoch: Epoch }
  | { readonly kind: 'rejected'; readonly from: NodeId; readonly reason: string }

/** The machine that leads the tables of one node through each change of view. */
export interface Recovery extends Machine<RecoveryInput, RecoveryOutput> {
  /**
   * True between the portions of a long step. Then give recovery only ticks, and the tables nothing (R6). Never
   * true with tables that return no `Rest` and no `hasMoreLocks`.
   */
  isBusy(): boolean
  /** What the recovery waits for, in words; `undefined` when no recovery runs. */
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
  readonly tables: Tables
  readonly emit: (output: RecoveryOutput) => void
  /** The instant of the present input. */
  now: Instant
}

/** Steps that end a turn with each `yield`. */
type Script = Generator<void, void, Instant>

/** Creates a recovery that drives these tables, and does nothing before the first view. */
export function createRecovery(tables: LockTables): Recovery {
  let round: Round | undefined
  let script: Script | undefined
  let outputs: RecoveryOutput[] = []
  const context: Context = {
    tables: inSteps(tables),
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
      return sendPortion(round, context)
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
  yield* sendPortion(round, context)
  yield* context.tables.resume() ?? []
}

function hasMoreToSend({ view, transfersDone }: Round): boolean {
  return !transfersDone.has(view.self)
}

/** Sends the next portion of the transfers, and `transfers-done` to every member after the last one. */
function* sendPortion(round: Round, context: Context): Script {
  const { view, transfersDone } = round
  if (!hasMoreToSend(round)) return
  let portion = context.tables.transfers()
  for (; portion.hasMoreLocks === true; portion = context.tables.transfers()) {
    yield sendTransfers(view, portion.transfers, context)
  }
  sendTransfers(view, portion.transfers, context)
  if (!portion.isOver) return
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
  context.tables.transfersDone()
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
