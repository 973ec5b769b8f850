/** Per-resource bookkeeping for blocking callbacks. */
import { flag, has } from '../model/flags.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockRange } from '../model/messages.ts'
import type { CopyFields } from './copy-fields.ts'
import { Listeners } from './listeners.ts'
import { isRetained } from './survival.ts'

/** A mode that some call wants, or wanted. */
export interface Want<Item> {
  readonly copy: Item
  readonly mode: LockMode
  readonly range: LockRange | undefined
}

/**
 * A notification for too many holders to send in one step. `isDenied`: the blocked call was denied instead of
 * queued.
 */
export interface BulkNotice {
  readonly mode: LockMode
  readonly range?: LockRange | undefined
  readonly owner?: string | undefined
  readonly isDenied: boolean
}

/**
 * Collects the changes on a resource since its holders were last notified. So `blocking.ts` looks only at the
 * holders that a change concerns.
 */
export class Notices<Item extends CopyFields> {
  /** The granted locks whose holders want to be notified. */
  listeners: Listeners<Item> | undefined
  /** The converting locks whose holders were notified before the conversion. */
  converting: Set<Item> | undefined
  /** The modes that were wanted when holders were last notified, as bits. */
  notifiedModes = 0
  /** Some call has stopped wanting its mode. */
  hasLostWaiter = false
  /** The locks that were granted since then. */
  granted: Item[] | undefined
  /** Modes that began or ceased to be wanted. */
  changedWants: Want<Item>[] | undefined
  /** The pending bulk notifications. Present while their job runs. */
  bulkNotices: Map<string, BulkNotice> | undefined
  /** How many locks and calls have only a part of the resource, or an owner. */
  #withRangeOrOwner = 0
  /** A lock had a range or an owner since the last notices. Then modes alone do not tell who blocks whom. */
  needsEachLock = false

  added(copy: Item): void {
    if (hasRangeOrOwner(copy)) {
      this.#withRangeOrOwner += 1
      this.needsEachLock = true
    }
    if (copy.granted !== undefined && isListening(copy)) {
      this.listeners ??= new Listeners()
      this.listeners.add(copy, copy.granted, copy.range)
    }
    if (copy.queue === 'converting' && copy.notified?.ofWaiter !== undefined) {
      this.converting ??= new Set()
      this.converting.add(copy)
    }
    this.#noteWant(copy)
  }

  removed(copy: Item): void {
    if (hasRangeOrOwner(copy)) this.#withRangeOrOwner -= 1
    this.stopListening(copy)
    this.converting?.delete(copy)
    if (copy.wanted !== undefined) this.hasLostWaiter = true
    this.#noteWant(copy)
  }

  stopListening(copy: Item): void {
    if (copy.granted !== undefined) this.listeners?.delete(copy, copy.granted, copy.range)
  }

  #noteWant(copy: Item): void {
    if (copy.wanted === undefined) return
    const { mode, range } = copy.wanted
    this.changedWants ??= []
    this.changedWants.push({ copy, mode, range })
  }

  noteGranted(copy: Item): void {
    this.granted ??= []
    this.granted.push(copy)
  }

  /** All holders have been notified; `bits`: the modes that are wanted now. */
  noteNotified(bits: number): void {
    this.notifiedModes = bits
    this.hasLostWaiter = false
    this.needsEachLock = this.#withRangeOrOwner > 0
    this.granted = undefined
    this.changedWants = undefined
  }
}

function hasRangeOrOwner({ range, wanted, owner }: CopyFields): boolean {
  return range !== undefined || wanted?.range !== undefined || owner !== undefined
}

/** NL conflicts with nothing. */
function isListening(copy: CopyFields): boolean {
  const { queue, granted, traits } = copy
  return queue === 'granted' && granted !== 'NL' && has(traits, flag.notify) && !isRetained(copy)
}
