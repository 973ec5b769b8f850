/** The lockspaces of one node over a holder table whose answers the test gives. */
import type { LockMode } from '../../src/lock-mode.ts'
import type { EngineCall, EngineEvent, LockCall, SpaceAttributes } from '../../src/messages.ts'
import type { SpaceLock } from '../../src/spaces/port.ts'
import { type SpaceLimits, Spaces } from '../../src/spaces/spaces.ts'

type OpenCall = Extract<EngineCall, { readonly kind: 'open-space' }>
type LeaveCall = Extract<EngineCall, { readonly kind: 'leave-space' }>
type Completion = Extract<EngineEvent, { readonly kind: 'completion' }>
type Answer = Omit<Completion, 'kind' | 'call' | 'lock'>

export interface DeskOptions {
  readonly limits?: Partial<SpaceLimits>
  /** The answer within the call, if there is one. */
  readonly atOnce?: (call: LockCall) => Answer | undefined
}

export class Desk {
  readonly spaces: Spaces
  /** Calls of session 0 that have no answer yet, oldest first. */
  readonly calls: LockCall[] = []
  /** The events of sessions, oldest first. */
  readonly heard: { readonly session: number; readonly event: EngineEvent }[] = []
  readonly locks = new Map<number, DeskLock[]>()
  readonly discarded: number[] = []
  #calls = 0

  constructor({ limits = {}, atOnce = () => undefined }: DeskOptions = {}) {
    this.spaces = new Spaces(
      {
        call: (call) => {
          const answer = atOnce(call)
          if (answer === undefined) this.calls.push(call)
          else this.#answer(call, answer)
        },
        event: (session, event) => this.heard.push({ session, event }),
        locksOf: (session) => this.locks.get(session) ?? [],
        modeOf: (session, number) =>
          this.locks.get(session)?.find(({ lock }) => lock === number)?.granted,
        doom: () => undefined,
        discard: (_session, lock, tell) => {
          this.discarded.push(lock)
          tell()
        },
      },
      limits,
    )
  }

  open(session: number, options: Partial<OpenCall> = {}): number {
    this.#calls += 1
    this.spaces.open(session, { kind: 'open-space', call: this.#calls, space: 's', ...options })
    return this.#calls
  }

  leave(session: number, options: Partial<LeaveCall> = {}): number {
    this.#calls += 1
    const call = { kind: 'leave-space', call: this.#calls, space: 's', force: 'unused' } as const
    Array.from(this.spaces.leave(session, { ...call, ...options }))
    return this.#calls
  }

  /** Answers the oldest call of session 0, which has to be of that kind, and returns it. */
  answer<Kind extends LockCall['kind']>(
    kind: Kind,
    answer: Answer,
  ): Extract<LockCall, { readonly kind: Kind }> {
    const call = this.calls.shift()
    if (call?.kind !== kind) throw new Error(`the oldest call is ${call?.kind}, not ${kind}`)
    this.#answer(call, answer)
    return call as Extract<LockCall, { readonly kind: Kind }>
  }

  #answer({ call, lock }: LockCall, answer: Answer): void {
    this.spaces.onInternalEvent({ kind: 'completion', call, lock, ...answer })
  }

  /** The whole way of the first session to open the space. */
  create(session: number, options: Partial<OpenCall> = {}): void {
    this.open(session, options)
    this.answer('request', { outcome: 'granted', mode: 'EX' })
    this.answer('convert', { outcome: 'granted', mode: 'PR' })
  }

  /** Another node has the lockspace open, with this value. */
  join(session: number, value: Uint8Array, options: Partial<OpenCall> = {}): void {
    this.open(session, options)
    this.answer('request', { outcome: 'denied' })
    this.answer('request', { outcome: 'granted', mode: 'PR', value: valid(value) })
  }

  /** How a call was answered: `opened`, `left`, or why it was refused; `undefined` before that. */
  said(call: number): string | undefined {
    const answers = this.heard.flatMap(({ event }) => {
      if (!('call' in event) || event.call !== call) return []
      if (event.kind === 'space') return [event.outcome]
      return event.kind === 'refused' ? [event.reason] : [`an event ${event.kind}`]
    })
    if (answers.length > 1) throw new Error(`call ${call} was answered ${answers.length} times`)
    return answers[0]
  }

  /** The attributes in the answer to an open call. */
  attributes(call: number): SpaceAttributes | undefined {
    const found = this.heard.find(({ event }) => event.kind === 'space' && event.call === call)
    return found?.event.kind === 'space' ? found.event.attributes : undefined
  }
}

export function valid(bytes: Uint8Array): NonNullable<Completion['value']> {
  return { bytes, valid: true, sequence: 1 }
}

export function notValid(bytes: Uint8Array): NonNullable<Completion['value']> {
  return { bytes, valid: false, sequence: 2 }
}

export type DeskLock = SpaceLock & { readonly granted?: LockMode }
