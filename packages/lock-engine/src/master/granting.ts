/**
 * Grants, denials, and the grant pass: a walk over a resource's queues that grants whatever has become
 * grantable.
 */
import { type Draft, invariant } from '@holdfast/primitives/internal'
import { forgetsWhatItBlocks } from '../model/conversion.ts'
import type { CycleStep } from '../model/events.ts'
import { eraOf, hasTokenLeft, tokenOf, usesFrom } from '../model/fencing-tokens.ts'
import { flag, has, traits } from '../model/flags.ts'
import { priorityDefault } from '../model/limits.ts'
import { canWrite, type LockMode } from '../model/lock-mode.ts'
import type { LockParams } from '../model/lock-params.ts'
import type { LockRange } from '../model/messages.ts'
import { invalidated, valueMove, written } from '../model/value-block.ts'
import type { DenialReason, MasterMessage } from '../protocol/lock-messages.ts'
import { notifyHolders } from './blocking.ts'
import { grantableMode } from './grant-rules.ts'
import type { MasterServices } from './master-services.ts'
import { correctionsOf, forgetPending, orderOf } from './pending-call.ts'
import { choosePermit, isPermitRequest } from './permit-rules.ts'
import type { Freed, MasterCopy, Resource } from './resource.ts'
import { isOfSession } from './self-wait.ts'

/** Grants a lock what it wants, in that mode, and answers its holder. */
export function grant(master: MasterServices, copy: MasterCopy, mode: LockMode): void {
  const { resource, wanted } = copy
  if (wanted === undefined) return
  const isInTurn = resource.isInTurn(copy)
  resource.remove(copy)
  if (lacksToken(master, mode, resource)) {
    deny(master, copy, { why: 'tokens-used-up' })
    if (copy.granted === undefined) master.forgetCopy(copy)
    return
  }
  if (copy.granted === undefined) master.times.waited.add(mode, master.now - copy.since)
  else noteHeld(master, copy)
  const useValue = has(wanted.flags, flag.useValue)
  const move = valueMove(copy.granted, mode)
  if (move === 'write') writeOnce(copy, wanted)
  copy.token = canWrite(mode) ? nextToken(master, resource, wanted.flags) : undefined
  copy.grantedAttempt = copy.attempt
  copy.grantedCall = wanted.call ?? copy.grantedCall
  applyParams(copy, wanted)
  placeGranted(master, copy, mode, isPermitRequest(copy) ? choosePermit(copy) : wanted.range)
  const withValue = useValue && (move === 'read' || copy.pending?.inDoubt !== undefined)
  // A later call of the same session has so far waited only on queue order, which is not a deadlock.
  if (!isInTurn || isOfSession(copy)) watchHolder(master, copy)
  master.send(copy.holder, grantedMessage(copy, withValue, mode !== wanted.mode))
  forgetPending(copy)
}

/** Records how long the lock held the mode that ends now. Records nothing for a queued conversion. */
export function noteHeld(
  { times, now }: MasterServices,
  { granted, queue, since }: MasterCopy,
): void {
  if (granted !== undefined && queue === 'granted') times.held.add(granted, now - since)
}

/** Reports to the deadlock search a lock that may have begun to block queued calls. */
export function watchHolder(master: MasterServices, copy: MasterCopy): void {
  const { converting, waiting } = copy.resource
  if (converting.size + waiting.size > 0) master.watch(copy)
}

/** Changes the value block as a conversion does where `valueMove` says "write". */
export function write(resource: Resource, { flags, value }: LockParams): void {
  if (has(flags, flag.invalidate)) resource.value = invalidated(resource.value)
  else if (has(flags, flag.useValue) && value !== undefined) {
    resource.value = written(resource.value, value)
  }
}

/** An old master may have written the value already, and granted other writers since. */
function writeOnce({ resource, pending }: MasterCopy, wanted: LockParams): void {
  const state = pending?.inDoubt ?? 'due'
  if (state === 'due') write(resource, wanted)
  const { value: bytes, flags } = wanted
  if (state !== 'maybe' || (bytes === undefined && !has(flags, flag.invalidate))) return
  resource.value = { ...invalidated(resource.value), ...(bytes && { bytes }) }
}

/** True when a grant in that mode needs a token, and none is left. */
export function lacksToken({ view }: MasterServices, mode: LockMode, { tree }: Resource): boolean {
  return canWrite(mode) && !hasTokenLeft(view, tree.counter)
}

/** A tree has one counter. So a name below the root can come and go without repeating a token. */
export function nextToken(master: MasterServices, { tree }: Resource, flags: number): bigint {
  tree.counter += 1
  invariant(hasTokenLeft(master.view, tree.counter - 1), 'a token stays within its era')
  const token = tokenOf(eraOf(master.view), tree.counter)
  if (has(flags, flag.keep)) tree.counter += usesFrom(token) - 1
  master.onTokenIssued(tree.counter)
  return token
}

/** Gives the lock the lasting flags (`traits`) and the priority of a call. Call this unless the call is refused. */
export function applyParams(
  copy: MasterCopy,
  { flags, priority = priorityDefault }: LockParams,
): void {
  copy.traits = flags & traits
  copy.priority = priority
}

/** Puts a copy that is in no queue among the granted ones. */
export function placeGranted(
  master: MasterServices,
  copy: MasterCopy,
  mode: LockMode,
  range: LockRange | undefined,
): void {
  if (forgetsWhatItBlocks({ mode: copy.granted, range: copy.range }, { mode, range })) {
    forgetNotified(copy)
  }
  copy.granted = mode
  copy.range = range
  copy.wanted = undefined
  copy.queue = 'granted'
  copy.since = master.now
  copy.resource.insert(copy)
  copy.resource.notices.noteGranted(copy)
}

/** The master will notify the holder again of what its lock blocks. */
export function forgetNotified(copy: MasterCopy): void {
  copy.notified = undefined
}

/** Puts a copy back with the mode that it has. `since` changes only if the copy was queued. */
export function keepGranted(master: MasterServices, copy: MasterCopy): void {
  const { granted, range, queue, since } = copy
  if (granted === undefined) return
  placeGranted(master, copy, granted, range)
  if (queue === 'granted') copy.since = since
}

type Granted = Extract<MasterMessage, { readonly kind: 'granted' }>

export function grantedMessage(copy: MasterCopy, withValue: boolean, alternate: boolean): Granted {
  const { lock, attempt, granted: mode = 'NL', range, token, pending, survival, resource } = copy
  const { bytes, valid, sequence } = resource.value
  const { takenOver } = resource.tree
  const message: Draft<Granted> = {
    kind: 'granted',
    lock,
    ask: attempt,
    mode,
    valid,
    sequence,
    takenOver,
  }
  if (token !== undefined) message.token = token
  if (range !== undefined) message.range = range
  if (withValue) message.value = bytes
  if (pending?.demoted === true) message.demoted = true
  if (alternate) message.alternate = true
  if (survival?.adopted !== undefined) message.adopted = survival.adopted
  if (survival?.inherits !== undefined) message.inherits = survival.inherits
  return message
}

export interface Denial {
  readonly why: DenialReason
  readonly words?: string
  readonly cycle?: readonly CycleStep[]
  readonly isFull?: boolean
}

/** Denies the call of a copy that is in no queue. A conversion keeps its granted mode; a request is gone. */
export function deny(master: MasterServices, copy: MasterCopy, denial: Denial): void {
  const { holder, lock, attempt, resource } = copy
  keepGranted(master, copy)
  const { takenOver } = resource.tree
  const wasQueued = copy.granted === undefined && copy.pending !== undefined
  if (wasQueued) master.awaitDenialAck(copy)
  const details = { ...denial, ...correctionsOf(copy), ...(wasQueued && { wasQueued }) }
  master.send(holder, { kind: 'denied', lock, ask: attempt, ...details, takenOver })
  forgetPending(copy)
}

/**
 * Runs a grant pass: first conversions (from the head of the queue, and those with `anyOrder`), then requests
 * likewise. Then notifies the holders that still block others.
 *
 * Invariant: after a pass, nothing grantable remains queued. So call this after every change to a queue or
 * granted mode, including an enqueue. Calls with `anyOrder` wait only for granted modes, so only those that
 * overlap `freed` are examined.
 *
 * Granted conversions append what they release to `freed`. The work per pass is bounded; if more remains,
 * another pass is scheduled (`passAgain`) and runs before the next input.
 */
export function pass(master: MasterServices, resource: Resource, freed: Freed[]): void {
  if (resource.tree.state === 'open' && master.placeholders.settle(resource)) freed.push(undefined)
  const isOver =
    grantConversions(master, resource, freed) && grantAll(master, resource, 'waiting', freed)
  if (!isOver) master.passAgain(resource, freed)
  notifyHolders(master, resource)
}

/** Maximum grants in one step where the rules call for granting everything. Later passes grant the rest. */
export const grantsMax = 2_000
/** Each conversion with `anyOrder` visits all the others. After this many visits, a later pass continues. */
const visitsMax = 16_000

/** Returns false when there may be more to grant. */
export function grantConversions(
  master: MasterServices,
  resource: Resource,
  freed: Freed[],
): boolean {
  // Repeat until no conversion can be granted, because requests come after all conversions.
  for (let left = grantsMax; left > 0; left -= master.limits.portion) {
    if (grantAll(master, resource, 'converting', freed)) return true
  }
  return false
}

/** Returns false when there may be more to grant. */
function grantAll(
  master: MasterServices,
  resource: Resource,
  queue: 'converting' | 'waiting',
  freed: Freed[],
): boolean {
  let visited = 0
  for (let left = master.limits.portion; left > 0; left -= 1) {
    const head = resource[queue].first
    if (head !== undefined && grantIfPossible(master, head, freed)) continue
    const { isGranted, visits } = grantAnyOrder(master, resource, queue, freed)
    if (!isGranted) return true
    // Leave the next scan of a long queue to the next pass.
    visited += visits
    if (visits >= grantsMax || visited >= visitsMax) break
  }
  return false
}

/**
 * Grants calls with `anyOrder` that want a part of what was freed. Stops after one conversion, because that
 * may have freed something for the head of the queue.
 */
function grantAnyOrder(
  master: MasterServices,
  resource: Resource,
  queue: 'converting' | 'waiting',
  freed: Freed[],
): { readonly isGranted: boolean; readonly visits: number } {
  const calls = resource.anyOrderCalls?.[queue]
  if (calls === undefined || calls.size === 0) return { isGranted: false, visits: 0 }
  const found = new Set<MasterCopy>()
  for (const part of freed) {
    if (part !== 'nothing') for (const copy of calls.overlapping(part)) found.add(copy)
  }
  master.countVisits(found.size)
  const grantsAllowed = queue === 'converting' ? 1 : grantsMax
  let grants = 0
  for (const copy of [...found].sort((a, b) => orderOf(a) - orderOf(b))) {
    if (grantIfPossible(master, copy, freed)) grants += 1
    if (grants === grantsAllowed) break
  }
  return { isGranted: grants > 0, visits: found.size }
}

function grantIfPossible(master: MasterServices, copy: MasterCopy, freed: Freed[]): boolean {
  const mode = grantableMode(copy.resource, copy, 'queued')
  if (mode === undefined) return false
  const { granted, range } = copy
  grant(master, copy, mode)
  // Once all of the resource is freed, further parts add nothing.
  const isAll = freed.length > 0 && freed.at(-1) === undefined
  if (granted !== undefined && !isAll) freed.push(range)
  return true
}
