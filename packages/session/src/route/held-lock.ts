/** A granted lock in the ledger. A program may have a million, so a plain one is one small object. */
import { type LedgerEntry, lockModes, type Noted } from '@holdfast/lock-engine/messages'
import { valueMove } from '@holdfast/lock-engine/rules'
import { type Draft, defined, type Instant } from '@holdfast/primitives'
import type { CompletionEvent } from '../machine/session-words.ts'
import type { LockCall, LockMode, ResourceName } from '../messages.ts'

export type FirstCall = Extract<LockCall, { readonly kind: 'request' | 'adopt' }>
export type Convert = Extract<LockCall, { readonly kind: 'convert' }>
type Rare = { -readonly [Field in keyof LedgerEntry]?: LedgerEntry[Field] | undefined }

const NOTIFY = 8
const ALONE = 16

export interface HeldLock {
  readonly resource: ResourceName
  /** The rank of the mode, `NOTIFY` and `ALONE`. */
  bits: number
  token: bigint | undefined
  /** In whole ms. */
  since: Instant
  rare: Rare | undefined
}

export function newHeldLock(call: FirstCall, grant: CompletionEvent, now: Instant): HeldLock {
  const { resource, notify, parent, owner, persistent } = call
  const request: Partial<Extract<FirstCall, { kind: 'request' }>> =
    call.kind === 'request' ? call : {}
  const { alone, keep, label, priority, noDeadlockBlock } = request
  const bits =
    lockModes.indexOf(grant.mode ?? call.mode) | (notify ? NOTIFY : 0) | (alone ? ALONE : 0)
  const lock: HeldLock = {
    resource,
    bits,
    token: grant.token,
    since: Math.floor(now),
    rare: undefined,
  }
  const isPlain =
    (parent ??
      owner ??
      persistent ??
      keep ??
      label ??
      priority ??
      noDeadlockBlock ??
      grant.range ??
      grant.noted) === undefined
  if (isPlain) return lock
  lock.rare = {
    parent,
    owner,
    persistent,
    keep,
    label,
    priority,
    noDeadlockBlock,
    range: grant.range,
  }
  if (call.kind === 'adopt')
    Object.assign(lock.rare, {
      adopted: true,
      owner: grant.noted?.owner,
      priority: grant.noted?.priority,
    })
  noteValue(lock.rare, grant.noted, grant.value)
  return lock
}

function modeOf({ bits }: HeldLock): LockMode {
  return lockModes[bits % NOTIFY] ?? 'NL'
}

/** A conversion changes these terms when it is queued or granted. */
export function takeTerms(
  lock: HeldLock,
  { persistent, noDeadlockBlock, priority }: Convert,
): void {
  lock.rare = {
    ...lock.rare,
    ...defined<Partial<LedgerEntry>>({ persistent, noDeadlockBlock, priority }),
  }
}

/** A conversion that has failed may have changed the lock, too. */
export function noteConverted(
  lock: HeldLock,
  call: Convert,
  end: CompletionEvent,
  now: Instant,
): void {
  const { mode, range, token, value, noted, demoted } = end
  if (mode === undefined) return
  const isGranted = end.outcome === 'granted'
  // Otherwise the completion has bytes that the lock may not have protected since it read them.
  const isCurrent = valueMove(demoted === true ? 'NL' : modeOf(lock), mode) !== 'nothing'
  if (isGranted) takeTerms(lock, call)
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

export function entryOf(number: number, lock: HeldLock, now: Instant): LedgerEntry {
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
