/** The admin commands: what each does to a view, how the leader applies them, and how they reach it. */

import { isNodeName } from '@holdfast/primitives/internal'
import { namesOf } from '../model/cluster-precedence.ts'
import { ADMIN_COMMANDS_MAX, VOTERS_DEFAULT, VOTERS_MAX } from '../model/limits.ts'
import type { MessageOf } from '../model/messages.ts'
import { isQuorum, votesOf } from '../model/quorum.ts'
import {
  checkTiming,
  isSameTiming,
  leaseErrors,
  type MembershipTiming,
  ORDERED_PROMISE_MAX,
  TIMING_FAST,
} from '../model/timing.ts'
import { parseTiming } from '../model/timing-profiles.ts'
import { isMember, memberOf, type ProcessId, type View, type ViewMember } from '../model/view.ts'
import { withTiming } from './agreed-timing.ts'
import { awaitsInit, epochOf, isSelfMember, type State, send } from './state.ts'

/**
 * An admin command, parsed from a string such as `remove n3`. Its methods depend only on the view, so all
 * nodes reach the same result, and commands are idempotent.
 */
export interface AdminCommand {
  /** True for a command that does not apply when a store decides the views. */
  readonly isAboutVoters?: true
  /** Why the command makes no sense in the view in which it is issued, even though that view satisfies it. */
  usageErrorIn?(view: View): string | undefined
  /** True when the view satisfies the command. */
  isDone(view: View): boolean
  /** Why this view does not allow the command, and what the operator should do; `undefined` if it does. */
  errorOf(view: View): string | undefined
  /**
   * The view with the command applied. The leader proposes it if its live voters form a quorum. Returns the
   * same view when the command has to wait.
   */
  execute(view: View): View
}

/** Parses a command's arguments; `undefined` when they are invalid. */
export type CommandParser = (tokens: readonly string[]) => AdminCommand | undefined

/** The argument that removes the tie breaker, so that neither half wins an even split. */
const NOBODY = 'none'

/**
 * Changes which node wins an even split of the votes.
 *
 * This is safe because the tie breaker is part of the electorate, like the votes (`isSameElectorate`). The
 * current voters decide the change under the current rule. Grants made under that rule renew no lease
 * afterwards, and the leader that activates the new view waits for all earlier leases (the "full wait"). So
 * the two halves of an even partition never act at the same time.
 */
const changeTieBreaker: CommandParser = ([node, ...rest]) => {
  if (node === undefined || rest.length > 0) return undefined
  if (node === NOBODY) {
    return {
      isAboutVoters: true,
      isDone: (view) => view.tieBreaker === undefined,
      errorOf: () => undefined,
      execute: withoutTieBreaker,
    }
  }
  return {
    isAboutVoters: true,
    isDone: (view) => view.tieBreaker === node && votesOf(view, node) > 0,
    errorOf(view) {
      const member = memberOf(view, node)
      if (votesOf(view, node) > 0 || (member !== undefined && member.votes > 0)) return undefined
      return member === undefined
        ? `${node} is no member of the cluster: start it first, or name another node`
        : `${node} was started without a vote, so no tie can go to it: name another node`
    },
    // The next view gives the tie breaker a vote if it has none.
    execute: (view) => (view.tieBreaker === node ? view : { ...view, tieBreaker: node }),
  }
}

function withoutTieBreaker({ tieBreaker: _, ...view }: View): View {
  return view
}

/** Changes the timing of the whole cluster. `agreed-timing.ts` says why that is safe. */
export const changeTiming: CommandParser = (tokens) => {
  const timing = parseTiming(tokens)
  if (timing === undefined) return undefined
  return {
    isDone: (view) => isSameTiming(view.timing, timing),
    errorOf(view) {
      const broken = checkTiming(timing)
      const errors = broken.length > 0 ? broken : risksOf(timing, view.timing)
      return errors.length > 0 ? errors.join('; ') : undefined
    },
    execute(view) {
      // Leases may still be running under the previous timing, and at most two timings may be in use.
      return view.former === undefined ? withTiming(view, timing) : view
    },
  }
}

const FLOORED = ['guardMs', 'suspectMs', 'electionMs', 'installMs', 'retryMs'] as const
const CAPPED = ['promiseMs', 'electionMs', 'installMs'] as const

/**
 * A cluster that cannot agree on a view cannot revert a timing, and a shorter guard would not cover
 * undetected clock jumps. So a command must not lower these durations below those of `fast`, nor raise
 * timeouts so far that the cluster seems dead.
 */
function risksOf(timing: MembershipTiming, current: MembershipTiming): readonly string[] {
  const risks = FLOORED.filter(
    (field) => timing[field] < Math.min(TIMING_FAST[field], current[field]),
  ).map((field) => `${field} must be at least ${TIMING_FAST[field]}`)
  if (timing.electionMs < 2 * timing.heartbeatMs)
    risks.push('electionMs must be at least 2 heartbeatMs')
  if (timing.batchMs > timing.heartbeatMs) risks.push('batchMs must not exceed heartbeatMs')
  risks.push(...leaseErrors(timing))
  const longest = Math.max(ORDERED_PROMISE_MAX, current.promiseMs)
  const tooLong = CAPPED.filter((field) => timing[field] > Math.max(longest, current[field]))
  return [...risks, ...tooLong.map((field) => `${field} must be at most ${longest}`)]
}

/**
 * Changes the maximum number of voters. `electorate.ts` then chooses the next view's voters as it does when
 * nodes come and go, so this command needs no safety argument of its own.
 */
const changeVotersMax: CommandParser = ([count = '', ...rest]) => {
  if (!/^\d{1,9}$/.test(count) || rest.length > 0) return undefined
  const votersMax = Number(count)
  const isAllowed = votersMax >= 1 && votersMax <= VOTERS_MAX
  return {
    isAboutVoters: true,
    isDone: (view) =>
      (view.votersMax ?? VOTERS_DEFAULT) === votersMax && view.voters.length <= votersMax,
    errorOf: () =>
      isAllowed ? undefined : `a cluster has 1 to ${VOTERS_MAX} voters, not ${count}`,
    execute: (view) => (view.votersMax === votersMax ? view : { ...view, votersMax }),
  }
}

/**
 * Keeps new work from a member before a planned restart, until `resume`. The member keeps its vote. The
 * command applies to one incarnation only, since its purpose is the restart.
 */
const drainNode: CommandParser = ([node, ...rest]) => {
  if (node === undefined || rest.length > 0) return undefined
  return {
    isDone: (view) => memberOf(view, node)?.drained === true,
    errorOf: (view) => notMemberError(view, node) ?? lastWorkerError(view, node),
    execute: (view) => withMember(view, node, (member) => ({ ...member, drained: true })),
  }
}

const resumeNode: CommandParser = ([node, ...rest]) => {
  if (node === undefined || rest.length > 0) return undefined
  return {
    isDone: (view) => {
      const member = memberOf(view, node)
      return member !== undefined && member.drained !== true
    },
    errorOf: (view) => notMemberError(view, node),
    execute: (view) => withMember(view, node, ({ drained: _, ...member }) => member),
  }
}

function notMemberError(view: View, node: string): string | undefined {
  return memberOf(view, node) === undefined ? `${node} is no member of the cluster` : undefined
}

function lastWorkerError(view: View, node: string): string | undefined {
  const works = view.members.some(
    (member) => member.node !== node && !member.leaving && member.drained !== true,
  )
  return works ? undefined : `no other member would take the work of ${node}: start one first`
}

function withMember(view: View, node: string, change: (member: ViewMember) => ViewMember): View {
  return {
    ...view,
    members: view.members.map((member) => (member.node === node ? change(member) : member)),
  }
}

/** Takes the vote of a node that will not come back, so that the others do not need it for a quorum. */
export const removeNode: CommandParser = ([node, ...rest]) => {
  if (!isNodeName(node) || rest.length > 0) return undefined
  return {
    isAboutVoters: true,
    usageErrorIn(view) {
      const isKnown = view.tieBreaker === node || namesOf(view).has(node)
      return isKnown ? undefined : `the cluster knows no node ${node}`
    },
    isDone: (view) =>
      memberOf(view, node) === undefined &&
      view.tieBreaker !== node &&
      view.voters.every((voter) => voter.node !== node),
    errorOf: (view) => memberOf(view, node) && `${node} is a member of the cluster: stop it first`,
    execute(view) {
      const base = view.tieBreaker === node ? withoutTieBreaker(view) : view
      return { ...base, voters: view.voters.filter((voter) => voter.node !== node) }
    },
  }
}

interface CommandSyntax {
  /** The syntax, as shown to operators. */
  readonly usage: string
  readonly read: CommandParser
}

const forms: Readonly<Record<string, CommandSyntax>> = {
  timing: { usage: 'timing default|fast|wan [FIELD=VALUE]...', read: changeTiming },
  remove: { usage: 'remove NODE', read: removeNode },
  voters: { usage: 'voters COUNT', read: changeVotersMax },
  drain: { usage: 'drain NODE', read: drainNode },
  resume: { usage: 'resume NODE', read: resumeNode },
  'tie-breaker': { usage: 'tie-breaker NODE|none', read: changeTieBreaker },
}

/** Parses an admin command. Returns an error message when it is invalid. */
export function parseCommand(text: string): AdminCommand | string {
  const [name = '', ...tokens] = text.trim().split(/\s+/)
  const form = Object.hasOwn(forms, name) ? forms[name] : undefined
  const usages = Object.values(forms).map(({ usage }) => `"${usage}"`)
  if (form === undefined)
    return `this node knows no admin command "${name}", only ${usages.join(', ')}`
  return form.read(tokens) ?? `"${text}" is not right: write "${form.usage}"`
}

/**
 * Applies all admin commands that reached the leader to the planned view, and adds each to `reasons`.
 *
 * After a removal, the voters are chosen again for the same view. Otherwise removing one of three would
 * briefly leave two, and if one of those then lost its disk, the other would have no quorum.
 */
export function applyCommands(state: State, base: View, planned: View, reasons: string[]): View {
  const texts = new Set([...state.pending.orders.values()].flat())
  let view = planned
  for (const text of texts) {
    const next = applyCommand(state, view, text)
    if (next === undefined) continue
    reasons.push(`ordered: ${text}`)
    view = next
  }
  if (view.voters === planned.voters) return view
  const voters = state.agreement.votersAfter(state, { ...base, voters: view.voters }, true)
  return { ...view, voters }
}

/**
 * The view after one command. `undefined` when it changes nothing now, or when the reachable voters would not
 * be a quorum.
 */
function applyCommand(state: State, view: View, text: string): View | undefined {
  const command = parseCommand(text)
  if (typeof command === 'string' || command.isDone(view)) return undefined
  if (command.errorOf(view) !== undefined) return undefined
  const next = command.execute(view)
  if (next === view) return undefined
  if (view.voters.length === 0) return next
  const heard = next.voters.map(({ node }) => node).filter((node) => !state.voters.isSuspect(node))
  return isQuorum(next, heard) ? next : undefined
}

/**
 * Forwards admin commands from the node that received them to the leader.
 *
 * The node resends each command until a view satisfies or forbids it. The leader keeps none beyond a view, so
 * a leader change loses none.
 */

export function onAdminCommand(state: State, number: number, text: string): void {
  const { view } = state.memory
  const fault = text.trim() === 'init' ? init(state) : commandError(state, text)
  if (fault !== undefined || view === undefined) {
    state.out.emit({ kind: 'ordered', number, ...(fault === undefined ? {} : { fault }) })
    return
  }
  state.life.orders.set(number, text)
  answerCommands(state, view)
  forwardCommands(state)
}

/** Allows the bootstrap, which still waits out `listenMs`. Returns why it does not. */
function init(state: State): string | undefined {
  const { self, memory, life, options } = state
  if (memory.view !== undefined) return `${self.node} belongs to a cluster already`
  if (life.hasInit) return undefined
  if (!awaitsInit(state))
    return `${self.node} needs no init: it creates or joins its cluster by itself`
  life.hasInit = true
  state.timers.set('election', Math.max(state.now, life.startedAt + (options.listenMs ?? 0)))
  return undefined
}

/** Why this node refuses to forward a command; `undefined` if it accepts it. */
function commandError(state: State, text: string): string | undefined {
  const command = parseCommand(text)
  if (typeof command === 'string') return command
  if (command.isAboutVoters && state.options.store !== undefined) {
    return 'this cluster agrees through a store: it has no voters, and forgets a dead node by itself'
  }
  if (!isSelfMember(state)) return 'this node is no member of the cluster now: ask another one'
  if (!state.condition.isQuorate) {
    return 'this node hears no quorum, and the cluster changes nothing without one'
  }
  const isFull = state.life.orders.size >= ADMIN_COMMANDS_MAX
  if (isFull) return `${ADMIN_COMMANDS_MAX} orders already wait at this node`
  return state.memory.view && command.usageErrorIn?.(state.memory.view)
}

/** Answers the commands that the view satisfies or forbids. */
export function answerCommands(state: State, view: View): void {
  for (const [number, text] of state.life.orders) {
    const command = parseCommand(text)
    if (typeof command === 'string') continue
    const isDone = command.isDone(view)
    const fault = isDone ? undefined : command.errorOf(view)
    if (!isDone && fault === undefined) continue
    state.life.orders.delete(number)
    state.out.emit({ kind: 'ordered', number, ...(fault === undefined ? {} : { fault }) })
  }
}

export function forwardCommands(state: State): void {
  const { leader } = state
  const ownCommands = state.life.orders
  if (ownCommands.size === 0 || leader === undefined) return
  send(state, leader.node, { kind: 'orders', orders: [...ownCommands.values()] })
}

/**
 * Keeps the commands for the next view only. They are tied to the sender's epoch, so a delayed duplicate is
 * not executed again.
 */
export function onForwardedCommands(
  state: State,
  from: ProcessId,
  message: MessageOf<'orders'>,
): void {
  const { view } = state.memory
  if (view === undefined || message.epoch !== epochOf(state) || !isMember(view, from)) return
  state.pending.orders.set(from.node, message.orders)
}
