/**
 * Checks what the sessions of a world hear: two conflicting locks are never held at once, tokens rise, and values never
 * go back.
 */
import { invariant } from '@holdfast/primitives/internal'
import type { EngineCall, EngineEvent, LockMode, LockRange } from '../../src/model/messages.ts'
import type { Process } from './cluster.ts'
import { mayShare, mayWrite } from './specification.ts'

type Completion = Extract<EngineEvent, { kind: 'completion' }>

/** What the referee reads of a session of the world. */
interface Session {
  readonly number: number
  readonly process: Process
  readonly locks: ReadonlyMap<number, unknown>
  readonly closed: boolean
}

/** A lock as its session knows it. */
interface Belief {
  readonly session: Session
  readonly name: string
  /** The lockspace, and all names of the resource, root first. */
  path: string
  owner?: string | undefined
  /** The granted mode and range; absent before the grant and after the end. */
  held?: { readonly mode: LockMode; readonly range?: LockRange | undefined } | undefined
  token?: bigint
  sequence?: number
  /** The pending conversion may go down to NL, so the session cannot know what it still holds. */
  mayBeDemoted?: boolean
}

export class Referee {
  readonly #locks = new Map<string, Belief>()
  /** The highest token of each resource at the last check, and the tokens since then. */
  readonly #topTokens = new Map<string, bigint>()
  readonly #newTokens = new Map<string, bigint[]>()

  onCall(session: Session, call: EngineCall): void {
    if (call.kind === 'convert' && call.demote) this.#lock(session, call.lock).mayBeDemoted = true
    if (call.kind !== 'request' && call.kind !== 'adopt') return
    // Tests also make requests that the engine refuses: with a used number, an unknown parent, or no resource.
    const lock = this.#lock(session, call.lock)
    if (lock.path !== '' || call.resource === undefined) return
    const parent = this.#locks.get(nameOf(session, call.parent))
    lock.path = `${parent?.path ?? call.resource.space}/${call.resource.name}`
    lock.owner = call.owner
  }

  onEvent(session: Session, event: EngineEvent): void {
    if (event.kind === 'lost') this.#lock(session, event.lock).held = undefined
    if (event.kind !== 'completion') return
    const { outcome, mode, range, also = [] } = event
    const lock = this.#lock(session, event.lock)
    this.#checkToken(lock, event)
    checkWords(lock, event)
    lock.held = mode && { mode, range }
    if (outcome !== 'refused') lock.mayBeDemoted = false
    if (outcome === 'unlocked')
      for (const other of also) this.#lock(session, other).held = undefined
  }

  /** Call this when no message is in flight. */
  check(processes: readonly Process[]): void {
    for (const { engine, state } of processes) if (state === 'up') engine.checkInvariants()
    for (const [path, tokens] of this.#newTokens) {
      for (const token of tokens) {
        if (token > (this.#topTokens.get(path) ?? -1n)) this.#topTokens.set(path, token)
      }
    }
    this.#newTokens.clear()
    const locks = [...this.#locks.values()].filter(
      ({ held, session }) => held && !session.closed && session.process.state !== 'halted',
    )
    for (const [index, one] of locks.entries()) {
      for (const other of locks.slice(index + 1)) {
        invariant(!conflict(one, other), `${one.name} and ${other.name} are held at once`)
      }
    }
  }

  #lock(session: Session, number: number): Belief {
    const name = nameOf(session, number)
    invariant(session.locks.has(number), `there is no ${name}`)
    const lock = this.#locks.get(name) ?? { session, name, path: '' }
    this.#locks.set(name, lock)
    return lock
  }

  #checkToken(lock: Belief, { outcome, token, mode }: Completion): void {
    if (outcome !== 'granted' || mode === undefined) return
    invariant((token !== undefined) === mayWrite(mode), `${lock.name}: ${mode} with token ${token}`)
    if (token === undefined || token === lock.token) return
    lock.token = token
    const top = this.#topTokens.get(lock.path) ?? -1n
    // Events of several nodes arrive in any order.
    const fresh = this.#newTokens.get(lock.path) ?? []
    const isRight = token > top && !fresh.includes(token)
    invariant(isRight, `${lock.name}: token ${token} with ${mode} after ${top}, ${fresh.join()}`)
    this.#newTokens.set(lock.path, [...fresh, token])
  }
}

function nameOf({ number, process }: Session, lock: number | undefined): string {
  return `lock ${lock} of session ${number} in process ${process.serial}`
}

/** A refusal and a lost deadlock have a reason, and the value never goes back. */
function checkWords(lock: Belief, { outcome, reason = '', value }: Completion): void {
  const needsReason = outcome === 'refused' || outcome === 'deadlock'
  invariant(!needsReason || reason.length > 10, `${lock.name}: ${outcome} without a reason`)
  if (value === undefined) return
  const { sequence = 0 } = lock
  invariant(value.sequence >= sequence, `${lock.name}: value ${value.sequence} after ${sequence}`)
  lock.sequence = value.sequence
}

function conflict(one: Belief, other: Belief): boolean {
  if (one.held === undefined || other.held === undefined) return false
  if (one.mayBeDemoted || other.mayBeDemoted || one.path !== other.path) return false
  if (one.owner !== undefined && one.owner === other.owner) return false
  return !mayShare(one.held.mode, other.held.mode) && overlap(one.held.range, other.held.range)
}

export function overlap(one: LockRange | undefined, other: LockRange | undefined): boolean {
  if (one === undefined || other === undefined) return true
  return one.start <= other.end && other.start <= one.end
}
