import type { Epoch, Instant } from '@holdfast/primitives'
import type { LockMode } from '@holdfast/session/internal'
import { DefaultMap } from '../base/default-map.ts'
import type { AuthorityFact, Belief, GrantFact, OrphanFact, WriteFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { type Claim, conflict } from './conflict.ts'
import { createExemptions, type IsExempt } from './exemptions.ts'
import { conversionWrites, excludesWriters, mayWriteValue, weakerOf } from './lock-modes.ts'

const NAME = 'value-block'

/** The value of a block that was never written. */
const INITIAL = 'the initial value'
/** Longer than any session lives after its client has died. */
const TROUBLE_LASTS_MS = 20_000

interface ValueOfResource {
  /** The values that a reader may now get as valid. */
  possible: Set<string>
  /** Locks that exist or may exist. Without a lock the master may forget the block. */
  readonly locks: Set<Belief>
  /**
   * True when "not valid" is a correct answer: nobody has written since the resource last had no lock, or a
   * client invalidated the block.
   */
  doubt: boolean
  /** The lock whose write may not be complete. */
  writing: Belief | undefined
  /** A write that depends on the granted mode, and the state of the block before it. */
  choice: ConditionalWrite | undefined
  /**
   * True when several locks may write at once, with ranges or owners, or when a writer's lock is an orphan.
   * Then the order of the writes is not known.
   */
  shared: boolean
  /** Writes that may not be complete, by value. */
  readonly open: Map<string, Belief>
  /** Values whose writes are complete. */
  readonly done: Set<string>
  readonly deaths: WriterLoss[]
  /** Locks that were lost before a later grant. A stalled client reports such a loss too late to matter. */
  readonly outdated: WeakSet<Belief>
  /** The value read under each sequence number, and the highest such number, since the last failure. */
  numbers: SequenceNumbers
}

interface ConditionalWrite {
  readonly text: string
  readonly possible: ReadonlySet<string>
  readonly doubt: boolean
}

/** The loss of a writer. */
interface WriterLoss {
  readonly claim: Claim
  readonly client: string
  /** The values that were written before the loss. */
  readonly before: ReadonlySet<string>
}

interface SequenceNumbers {
  readonly era: number
  readonly texts: Map<number, string>
  highest: number
  receivedAt: Instant
}

/** Older losses add nothing to what the newer ones prove. */
const WRITER_LOSSES_MAX = 4

/**
 * A reader that excludes writers gets the last written value, or "not valid". It never gets a stale value as
 * valid. "Not valid" is correct only after an invalidation, or shortly after the end of a session or node,
 * because the queued request of a dead session may still be granted and then lost.
 *
 * Exclusive writers do not overlap, so their writes are ordered. The checker folds that order into the set of
 * values that a reader may now get. A writer may overtake a weak reader, which only has to get some value
 * that was written.
 *
 * Where several locks may write at once, with ranges or as one owner, there is no such order. Two rules hold
 * there and everywhere. After a writer was lost, a client that conflicts with its lock does not get an older
 * value as valid. And as long as no node fails and the resource has a lock, each sequence number identifies
 * one value and never decreases.
 */
export function createValueBlock(isExempt: IsExempt = createExemptions()): Checker {
  const values = new Values(isExempt)
  return {
    name: NAME,
    onGrant: (fact) => values.granted(fact),
    onWrite(fact) {
      values.wrote(fact)
      // After a refused unlock the client holds the lock without using it. The next unlock may free the last lock.
      const { belief } = fact
      if (!values.of(belief.resource).locks.has(belief)) values.forget(belief)
    },
    onYield(belief) {
      if (belief.mode !== undefined) return
      const value = values.of(belief.resource)
      if (value.writing === belief) eitherWay(value)
      values.forget(belief)
    },
    onLoss({ at, belief, mode }) {
      values.trouble(at)
      const value = values.of(belief.resource)
      // The lock's in-flight write may have arrived. Without a write, losing the lock invalidates the value.
      const writing = value.writing === belief
      const isRelevant = !writing && !value.outdated.has(belief)
      if (mode !== undefined && mayWriteValue(mode) && isRelevant)
        recordWriterLoss(value, belief, mode)
      if (writing) value.writing = undefined
      values.forget(belief)
    },
    onKept({ belief }) {
      const value = values.of(belief.resource)
      if (value.writing === belief) notWritten(value)
    },
    onWritten: (belief) => values.arrived(belief),
    onOrphan({ at, former, belief: { mode } }: OrphanFact) {
      values.trouble(at)
      const value = values.of(former.resource)
      const writing = value.writing === former
      if (writing || (mode !== undefined && mayWriteValue(mode))) value.shared = true
      if (writing) value.writing = undefined
      values.forget(former)
    },
    // A node that a view evicts may have held a writer's lock, or the only copy of the value.
    onInstalled: ({ at }) => values.failure(at),
    onEnd: ({ at }) => values.failure(at),
    onPower: (fact) => values.recordAuthority(fact),
  }
}

class Values {
  readonly #resources = new DefaultMap<string, ValueOfResource>(() => newValue(this.#era))
  readonly #written = new Map<string, Set<string>>()
  #era = 0
  #troubleAt: Instant = 0
  #activeEpoch: Epoch = 0
  readonly #isExempt: IsExempt

  constructor(isExempt: IsExempt) {
    this.#isExempt = isExempt
  }

  of(resource: string): ValueOfResource {
    return this.#resources.of(resource)
  }

  trouble(at: Instant): void {
    this.#troubleAt = at
  }

  failure(at: Instant): void {
    this.trouble(at)
    this.#era += 1
  }

  /**
   * When a node first has authority in a new view, the evicted nodes have stopped, and their last messages have
   * arrived or are lost.
   */
  recordAuthority({ at, epoch, mayTakeOverUntil }: AuthorityFact): void {
    if (epoch <= this.#activeEpoch || mayTakeOverUntil <= at) return
    this.#activeEpoch = epoch
    this.failure(at)
  }

  forget(belief: Belief): void {
    const value = this.of(belief.resource)
    value.locks.delete(belief)
    if (value.locks.size === 0) this.#mayBeDeleted(value)
  }

  /** The resource has no lock left, so the master may delete it together with its block. */
  #mayBeDeleted(value: ValueOfResource): void {
    value.possible.add(INITIAL)
    value.doubt = true
    value.deaths.length = 0
    value.numbers = numbersOf(this.#era)
  }

  wrote({ belief, write, depends }: WriteFact): void {
    const value = this.of(belief.resource)
    value.writing = belief
    value.choice = undefined
    const { possible, doubt } = value
    value.doubt = write === 'invalidate'
    value.possible = new Set()
    const text = write === 'invalidate' ? write : textOf(write.bytes)
    if (depends !== 'on nothing') value.choice = { text, possible, doubt }
    if (write === 'invalidate') return
    // A conversion whose lock was demoted writes nothing, and other clients proceed meanwhile.
    if (depends === 'on the mode and a demotion') eitherWay(value)
    value.possible.add(text)
    value.open.set(text, belief)
    const known = this.#written.get(belief.resource) ?? new Set()
    this.#written.set(belief.resource, known.add(text))
  }

  /** Records that the lock's in-flight write has reached the block. */
  arrived(belief: Belief): void {
    const { open, done } = this.of(belief.resource)
    for (const [text, by] of open) {
      if (by !== belief) continue
      open.delete(text)
      done.add(text)
    }
  }

  granted(fact: GrantFact): void {
    const { belief } = fact
    const value = this.of(belief.resource)
    if (hasOnlyLostLocks(value, fact)) this.#mayBeDeleted(value)
    for (const other of value.locks) {
      if (other !== belief && conflict(other, belief)) value.outdated.add(other)
    }
    if (belief.mode !== undefined) value.locks.add(belief)
    if (value.writing === belief) settleWrite(value, fact)
    this.arrived(belief)
    if (mayShareValue(belief)) value.shared = true
    if (value.numbers.era !== this.#era) value.numbers = numbersOf(this.#era)
    if (fact.value === undefined || belief.trust.until <= fact.at) return
    const isStable = fact.at - this.#troubleAt > TROUBLE_LASTS_MS
    checkRead(
      fact,
      value,
      { written: this.#written.get(belief.resource) ?? new Set(), isStable },
      this.#isExempt,
    )
  }
}

/** The modes of a granted conversion decide whether it has written. */
function settleWrite(value: ValueOfResource, { belief, before, demotedFrom }: GrantFact): void {
  const from = demotedFrom ?? before ?? 'NL'
  if (belief.mode !== undefined && !conversionWrites(from, belief.mode)) notWritten(value)
  // A conversion that is repeated after a failover says `demoted` even if it was not, and has written.
  else if (demotedFrom !== undefined) eitherWay(value)
  value.writing = undefined
  value.choice = undefined
}

/** A stalled client reports a loss late. Its lock may be gone as soon as its lease has expired. */
function hasOnlyLostLocks({ locks }: ValueOfResource, { at, belief }: GrantFact): boolean {
  return locks.size > 0 && [...locks].every((other) => other !== belief && other.trust.until <= at)
}

function checkRead(
  fact: GrantFact,
  block: ValueOfResource,
  known: { readonly written: ReadonlySet<string>; readonly isStable: boolean },
  isExempt: IsExempt,
): void {
  const { belief, value: read } = fact
  if (read === undefined || belief.mode === undefined) return
  const strong = excludesWriters(belief.mode)
  const isUnordered = (): boolean =>
    isExempt('unordered-writers', { hadSeveralWriters: block.shared })
  const where = `${belief.client} read ${belief.resource} in ${belief.mode}`
  if (!read.valid) {
    if (strong && known.isStable && !block.doubt && !isUnordered())
      throw new Violation(NAME, `${where}: not valid without a reason`)
    return
  }
  const text = textOf(read.bytes)
  checkWriterLosses(belief, block, { text, where })
  checkSequenceNumbers(fact, block, { text, where })
  if (strong && !block.possible.has(text) && !isUnordered()) {
    const expected = [...block.possible].join(' or ') || 'nothing'
    throw new Violation(NAME, `${where}: ${text} as valid instead of ${expected}`)
  }
  if (text === INITIAL || known.written.has(text)) return
  throw new Violation(NAME, `${where}: ${text}, which nobody wrote there`)
}

/**
 * Notes that a write that depended on the granted mode did not happen. Changes nothing for a write that depends
 * on nothing.
 */
function notWritten(value: ValueOfResource): void {
  const { choice } = value
  if (choice === undefined) return
  value.possible = new Set(choice.possible)
  value.doubt = choice.doubt
  value.open.delete(choice.text)
  value.writing = undefined
  value.choice = undefined
}

/** Records that the outcome of the write will never be known. */
function eitherWay(value: ValueOfResource): void {
  const { choice } = value
  for (const text of choice?.possible ?? []) value.possible.add(text)
  value.doubt ||= choice?.doubt === true
}

interface Reading {
  readonly text: string
  readonly where: string
}

function checkWriterLosses(
  belief: Belief,
  { deaths }: ValueOfResource,
  { text, where }: Reading,
): void {
  const death = deaths.find(({ claim, before }) => conflict(belief, claim) && before.has(text))
  if (death === undefined) return
  throw new Violation(
    NAME,
    `${where}: ${text} as valid, though ${death.client} was lost as a writer`,
  )
}

function checkSequenceNumbers(
  fact: GrantFact,
  { numbers, locks }: ValueOfResource,
  read: Reading,
): void {
  const { at, calledAt, before, belief, value } = fact
  const { mode } = belief
  // A conversion to a weaker mode returns the value that the lock last saw.
  const isStronger = before !== mode && mode !== undefined && before !== undefined
  const isFresh = before === undefined || (isStronger && weakerOf(before, mode) === before)
  if (value === undefined || !isFresh || locks.size < 2) return
  const { sequence } = value
  if (sequence < numbers.highest && calledAt >= numbers.receivedAt) {
    throw new Violation(NAME, `${read.where}: number ${sequence} after number ${numbers.highest}`)
  }
  const known = numbers.texts.get(sequence)
  if (known !== undefined && known !== read.text) {
    throw new Violation(
      NAME,
      `${read.where}: ${read.text} as number ${sequence}, which was ${known}`,
    )
  }
  numbers.texts.set(sequence, read.text)
  if (sequence <= numbers.highest) return
  numbers.highest = sequence
  numbers.receivedAt = at
}

function numbersOf(era: number): SequenceNumbers {
  return { era, texts: new Map(), highest: -1, receivedAt: 0 }
}

function textOf(bytes: Uint8Array): string {
  if (bytes.every((byte) => byte === 0)) return INITIAL
  return `value ${bytes.toHex()}`
}

function newValue(era: number): ValueOfResource {
  return {
    possible: new Set([INITIAL]),
    locks: new Set(),
    doubt: true,
    writing: undefined,
    choice: undefined,
    shared: false,
    open: new Map(),
    done: new Set([INITIAL]),
    deaths: [],
    outdated: new WeakSet(),
    numbers: numbersOf(era),
  }
}

/** Whether other locks may write at the same time. */
function mayShareValue({ mode, range, owner }: Belief): boolean {
  const writes = mode !== undefined && mayWriteValue(mode)
  return writes && (range !== undefined || owner !== undefined)
}

/** Notes that a writer was lost together with its lock. */
function recordWriterLoss(
  value: ValueOfResource,
  { range, owner, client }: Belief,
  mode: LockMode,
): void {
  value.possible = new Set()
  const before = new Set(value.done)
  value.deaths.push({ claim: { mode, range, owner }, client, before })
  if (value.deaths.length > WRITER_LOSSES_MAX) value.deaths.shift()
}
