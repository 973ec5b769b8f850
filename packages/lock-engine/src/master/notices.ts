import { flag, has } from '../model/flags.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockRange } from '../model/messages.ts'
import type { CopyFields } from './copy-fields.ts'
import { Listeners } from './listeners.ts'
import { isStranded } from './survival.ts'

/** A mode that some call wants, or wanted. */
export interface Want<Item> {
  readonly copy: Item
  readonly mode: LockMode
  readonly range: LockRange | undefined
}

/** A call that concerns too many holders for one step. `isTry`: the call was denied instead of queued. */
export interface CrowdCall {
  readonly mode: LockMode
  readonly range?: LockRange | undefined
  readonly owner?: string | undefined
  readonly isTry: boolean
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
  bits = 0
  /** Some call has stopped wanting its mode. */
  hasCeased = false
  /** Locks that were granted. */
  granted: Item[] | undefined
  /** Modes that began or ceased to be wanted. */
  wants: Want<Item>[] | undefined
  /** The calls whose crowds are still to be notified. Present while that work goes on. */
  crowds: Map<string, CrowdCall> | undefined
  /** Locks and calls that have a part of the resource, or an owner. */
  #particular = 0
  /** Some lock was particular since the last notices. Then modes alone do not tell which holder blocks which call. */
  isMixed = false

  added(copy: Item): void {
    if (isParticular(copy)) {
      this.#particular += 1
      this.isMixed = true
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
    if (isParticular(copy)) this.#particular -= 1
    this.stopListening(copy)
    this.converting?.delete(copy)
    if (copy.wanted !== undefined) this.hasCeased = true
    this.#noteWant(copy)
  }

  stopListening(copy: Item): void {
    if (copy.granted !== undefined) this.listeners?.delete(copy, copy.granted, copy.range)
  }

  #noteWant(copy: Item): void {
    if (copy.wanted === undefined) return
    const { mode, range } = copy.wanted
    this.wants ??= []
    this.wants.push({ copy, mode, range })
  }

  noteGranted(copy: Item): void {
    this.granted ??= []
    this.granted.push(copy)
  }

  /** All holders have been notified; `bits`: the modes that are wanted now. */
  noteNotified(bits: number): void {
    this.bits = bits
    this.hasCeased = false
    this.isMixed = this.#particular > 0
    this.granted = undefined
    this.wants = undefined
  }
}

function isParticular({ range, wanted, owner }: CopyFields): boolean {
  return range !== undefined || wanted?.range !== undefined || owner !== undefined
}

/** NL conflicts with nothing. */
function isListening(copy: CopyFields): boolean {
  const { queue, granted, traits } = copy
  return queue === 'granted' && granted !== 'NL' && has(traits, flag.notify) && !isStranded(copy)
}
