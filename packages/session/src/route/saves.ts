/**
 * Handles the call `save`, for `lock.backUp()`. Locks survive the crash of their node when the session has a
 * standby connection. A single-node cluster must save the session to disk instead.
 */
import type { Instant } from '@holdfast/primitives'
import type { Event } from '../contract/session-types.ts'
import type { NextNode } from './next-node.ts'
import type { NodeConnection } from './node-connection.ts'
import { type FailoverOwner, OWN_SAVE } from './types.ts'

export class Saves {
  /** True once the program has asked. */
  isWanted = false
  readonly #owner: FailoverOwner
  /** The calls that wait for the node's disk, with the time of their sending. */
  readonly #atNode = new Map<number, Instant>()
  #forStandby: number[] = []

  constructor(owner: FailoverOwner) {
    this.#owner = owner
  }

  get wantsStandby(): boolean {
    return this.#forStandby.length > 0
  }

  ask(call: number, conn: NodeConnection, next: NextNode, now: Instant): void {
    if (conn.attached === undefined) {
      this.#refuse(call, 'the session ends with its connection', now)
      return
    }
    this.isWanted = true
    if (!conn.attached.saves || next.hasSpare) this.#forStandby.push(call)
    else {
      this.#atNode.set(call, now)
      conn.send({ kind: 'save', call })
    }
  }

  /** A restarted single-node cluster grants the longer lease only to a session that asks again. */
  onAttach(conn: NodeConnection, last: NodeConnection): void {
    if (this.isWanted && last.attached?.saves === true) conn.send({ kind: 'save', call: OWN_SAVE })
  }

  /** Returns false for the answer to another call. */
  onAnswer(answer: Event<'saved' | 'refused'>, conn: NodeConnection, now: Instant): boolean {
    const at = this.#atNode.get(answer.call)
    if (at === undefined) return answer.call === OWN_SAVE
    this.#atNode.delete(answer.call)
    // Other nodes may have joined.
    if (answer.kind === 'refused') this.#forStandby.push(answer.call)
    else {
      conn.lease.extend(at, answer.keptMs)
      this.#owner.onNews?.({ kind: 'answered', at, authorityMs: answer.keptMs })
      this.#owner.handleEvent(answer, now)
    }
    return true
  }

  onMoved(now: Instant): void {
    for (const call of this.#atNode.keys()) this.#refuse(call, 'the session has moved', now)
    this.#atNode.clear()
  }

  /** Call this after each step of the search. */
  watch({ hasSpare, isBackingOff }: NextNode, now: Instant): void {
    if (!this.wantsStandby || !(hasSpare || isBackingOff)) return
    for (const call of this.#forStandby) {
      if (hasSpare) this.#owner.handleEvent({ kind: 'saved', call, keptMs: 0 }, now)
      else this.#refuse(call, 'no other node takes this program', now)
    }
    this.#forStandby = []
  }

  #refuse(call: number, reason: string, now: Instant): void {
    this.#owner.handleEvent({ kind: 'refused', call, reason }, now)
  }
}
