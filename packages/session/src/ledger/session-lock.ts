/** A lock in the ledger, from its request until its end. A program may have a million, so a plain one is one small object. */

import { keyOfPath, type LedgerEntry, type Noted, valueMove } from '@holdfast/lock-engine/internal'
import { lockModes } from '@holdfast/lock-engine/messages'
import type { Instant } from '@holdfast/primitives'
import { type Draft, defined } from '@holdfast/primitives/internal'
import type { CompletionEvent, LockListener } from '../contract/session-types.ts'
import type { LockCall, LockMode, ResourceName } from '../model/messages.ts'

export type FirstCall = Extract<LockCall, { readonly kind: 'request' | 'adopt' }>
export type Convert = Extract<LockCall, { readonly kind: 'convert' }>
type Rare = { -readonly [Field in keyof LedgerEntry]?: LedgerEntry[Field] | undefined }

const NOTIFY = 8
const ALONE = 16
/** The keepalive thread's copy of the ledger has the lock. */
export const MIRRORED = 32

/** What the ledger knows of the scheduler's `Sender`. */
export interface Carrier {
  readonly current: Carrier
}

export class SessionLock {
  readonly resource: ResourceName
  readonly listener: LockListener | undefined
  /**
   * `unlocking`: the lock has been reported as unlocked, because its conversion completed with that outcome.
   * The unlock itself is still unanswered, so a replay still needs the lock. So it does a revoked one, until `give-up`.
   */
  state: 'asked' | 'held' | 'unlocking' | 'gone' = 'asked'
  /** The rank of the mode, `NOTIFY`, `ALONE` and `MIRRORED`. */
  bits = 0
  token: bigint | undefined
  /** In whole ms. */
  since: Instant = 0
  rare: Rare | undefined
  /** How many calls on this lock and its descendants have been sent, but neither answered nor queued. */
  inFlight = 0
  links: LockLinks | undefined
  /** The link that carries its calls. Absent for the home. */
  sender: Carrier | undefined

  constructor(resource: ResourceName, listener: LockListener | undefined, parent?: SessionLock) {
    this.resource = resource
    this.listener = listener
    this.links = parent && newLinks(parent)
    this.sender = parent?.sender
  }
}

/** What a replay needs of a granted lock. */
export type MirroredLock = Pick<
  SessionLock,
  'resource' | 'state' | 'bits' | 'token' | 'since' | 'rare'
>

/** What only a lock in a tree needs, or one that has had to wait. */
interface LockLinks {
  readonly parent: SessionLock | undefined
  /** This lock's request or conversion that is queued at the master. */
  queued: LockCall | undefined
  /** How many calls on its descendants are queued. */
  queuedBelow: number
  grantedChildren: number
  /** How many unlocks of its subtree have no answer. */
  treeUnlocks: number
  /** How many of its calls with `isDown` have no answer. */
  downs: number
}

function newLinks(parent: SessionLock | undefined): LockLinks {
  return { parent, queued: undefined, queuedBelow: 0, grantedChildren: 0, treeUnlocks: 0, downs: 0 }
}

export function linksOf(lock: SessionLock): LockLinks {
  lock.links ??= newLinks(undefined)
  return lock.links
}

export function parentOf(lock: SessionLock): SessionLock | undefined {
  return lock.links?.parent
}

export function rootOf({ links, resource }: SessionLock): ResourceName {
  return links?.parent === undefined ? resource : rootOf(links.parent)
}

/** The key of the resource with the names above it, which only the listener has. */
export function pathOf({ listener, resource }: SessionLock): string {
  return keyOfPath(listener?.resource ?? resource)
}

/** True for a call that asks for a new lock. */
export function isFirstCall(call: { readonly kind: string }): call is FirstCall {
  return call.kind === 'request' || call.kind === 'adopt'
}

export function isGranted({ state }: SessionLock): boolean {
  return state === 'held' || state === 'unlocking'
}

export function noteGranted(
  lock: SessionLock,
  call: FirstCall,
  grant: CompletionEvent,
  now: Instant,
): void {
  const { notify, parent, owner, persistent } = call
  const request: Partial<Extract<FirstCall, { kind: 'request' }>> =
    call.kind === 'request' ? call : {}
  const { alone, keep, label, priority, noDeadlockBlock } = request
  const { mode = call.mode, token, range, noted, value } = grant
  lock.bits = lockModes.indexOf(mode) | (notify ? NOTIFY : 0) | (alone ? ALONE : 0)
  lock.token = token
  lock.since = Math.floor(now)
  const term = parent ?? owner ?? persistent ?? keep ?? priority ?? noDeadlockBlock
  if ((term ?? range ?? noted) === undefined) {
    if (label !== undefined) lock.rare = onlyLabel(label)
    return
  }
  lock.rare = { parent, owner, persistent, keep, label, priority, noDeadlockBlock, range }
  if (call.kind === 'adopt')
    Object.assign(lock.rare, { adopted: true, owner: noted?.owner, priority: noted?.priority })
  noteValue(lock.rare, noted, value)
}

/** Locks with the same label share this object. A conversion copies it before it changes it. */
let lastLabel: Rare = {}

function onlyLabel(label: string): Rare {
  if (lastLabel.label !== label) lastLabel = { label }
  return lastLabel
}

export function modeOf({ bits }: SessionLock): LockMode {
  return lockModes[bits % NOTIFY] ?? 'NL'
}

/** True for a granted lock of the session's own party. */
export function isOfParty({ bits, rare }: SessionLock): boolean {
  return (bits & ALONE) === 0 && rare?.owner === undefined
}

/** A conversion changes these parameters when it is queued or granted. */
export function applyParams(
  lock: SessionLock,
  { persistent, noDeadlockBlock, priority }: Convert,
): void {
  lock.rare = {
    ...lock.rare,
    ...defined<Partial<LedgerEntry>>({ persistent, noDeadlockBlock, priority }),
  }
}

/** A conversion that has failed may have changed the lock, too. */
export function noteConverted(
  lock: SessionLock,
  call: Convert,
  end: CompletionEvent,
  now: Instant,
): void {
  const { mode, range, token, value, noted, demoted } = end
  if (mode === undefined) return
  const isGranted = end.outcome === 'granted'
  // Otherwise the completion has bytes that the lock may not have protected since it read them.
  const isCurrent = valueMove(demoted === true ? 'NL' : modeOf(lock), mode) !== 'nothing'
  if (isGranted) applyParams(lock, call)
  if (isGranted) lock.since = Math.floor(now)
  lock.bits += lockModes.indexOf(mode) - (lock.bits % NOTIFY)
  lock.token = token
  lock.rare = { ...lock.rare, range, ...(isGranted && { call: call.call }) }
  noteValue(lock.rare, noted, isCurrent ? value : undefined)
}

function noteValue(rare: Rare, noted: Noted | undefined, value: LedgerEntry['value']): void {
  if (noted !== undefined) rare.noted = { sequence: noted.sequence, valid: noted.valid }
  // The program gets the bytes of the completion, and may change them.
  if (value !== undefined) rare.value = { ...value, bytes: new Uint8Array(value.bytes) }
}

export function entryOf(number: number, lock: SessionLock, now: Instant): LedgerEntry {
  const { resource, bits, token, since, rare } = lock
  const heldMs = Math.max(0, Math.floor(now) - since)
  const entry: Draft<LedgerEntry> = {
    lock: number,
    resource,
    mode: modeOf(lock),
    notify: (bits & NOTIFY) !== 0,
    heldMs,
  }
  if ((bits & ALONE) !== 0) entry.alone = true
  if (token !== undefined) entry.token = token
  return rare === undefined ? entry : defined<LedgerEntry>({ ...rare, ...entry })
}

/** True for an unlock whose whole effect the end of its session has, too. */
export function isPlainUnlock(
  { value, invalidate, orphan, subtree }: Extract<LockCall, { readonly kind: 'unlock' }>,
  { links, rare }: SessionLock,
): boolean {
  const isInTree = links !== undefined && (links.parent !== undefined || links.grantedChildren > 0)
  const term = value ?? invalidate ?? orphan ?? subtree ?? rare?.persistent ?? links?.queued
  return term === undefined && !isInTree
}
