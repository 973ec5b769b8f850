/**
 * Handles the call `save`, for `lock.backUp()`. Locks survive the crash of their node when the session has a
 * standby connection. A single-node cluster must save the session to disk instead.
 */
import type { Instant } from '@holdfast/primitives'
import type { Event } from '../contract/session-words.ts'
import type { Line } from './line.ts'
import type { NextNode } from './next-node.ts'
import { OWN_SAVE, type Owner } from './words.ts'

export class Saves {
  /** True once the program has asked. */
  isWanted = false
  readonly #owner: Owner
  /** The calls that wait for the node's disk, with the time of their sending. */
  readonly #atNode = new Map<number, Instant>()
  #forSpare: number[] = []

  constructor(owner: Owner) {
    this.#owner = owner
  }

  get wantsSpare(): boolean {
    return this.#forSpare.length > 0
  }

  ask(call: number, line: Line, next: NextNode, now: Instant): void {
    const { outliveMs, mayBreak } = line.terms
    if (line.attached === undefined || (outliveMs === 0 && mayBreak)) {
      this.#refuse(call, 'the session ends with its connection', now)
      return
    }
    this.isWanted = true
    if (!line.attached.saves || next.hasSpare) this.#forSpare.push(call)
    else {
      this.#atNode.set(call, now)
      line.send({ kind: 'save', call })
    }
  }

  /** A restarted single-node cluster grants the longer lease only to a session that asks again. */
  onAttach(line: Line, last: Line): void {
    if (this.isWanted && last.attached?.saves === true) line.send({ kind: 'save', call: OWN_SAVE })
  }

  /** Returns false for the answer to another call. */
  onAnswer(answer: Event<'saved' | 'refused'>, line: Line, now: Instant): boolean {
    const at = this.#atNode.get(answer.call)
    if (at === undefined) return answer.call === OWN_SAVE
    this.#atNode.delete(answer.call)
    // Other nodes may have joined.
    if (answer.kind === 'refused') this.#forSpare.push(answer.call)
    else {
      line.trust.extend(at, answer.keptMs)
      this.#owner.onNews?.({ kind: 'answered', at, authorityMs: answer.keptMs })
      this.#owner.hear(answer, now)
    }
    return true
  }

  onMoved(now: Instant): void {
    for (const call of this.#atNode.keys()) this.#refuse(call, 'the session has moved', now)
    this.#atNode.clear()
  }

  /** Call this after each step of the search. */
  watch({ hasSpare, isInVain }: NextNode, now: Instant): void {
    if (!this.wantsSpare || !(hasSpare || isInVain)) return
    for (const call of this.#forSpare) {
      if (hasSpare) this.#owner.hear({ kind: 'saved', call, keptMs: 0 }, now)
      else this.#refuse(call, 'no other node takes this program', now)
    }
    this.#forSpare = []
  }

  #refuse(call: number, reason: string, now: Instant): void {
    this.#owner.hear({ kind: 'refused', call, reason }, now)
  }
}
