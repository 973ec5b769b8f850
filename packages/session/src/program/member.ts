import { earliestOf, type Instant } from '@holdfast/primitives'
import type { SessionOutput } from '../contract/inputs-outputs.ts'
import type { AnswerTo, Asked, AskedOfNode } from '../contract/session-types.ts'
import type { RoutedInput, RoutedOptions } from '../machine/machine-interface.ts'
import { RoutedSession } from '../machine/session-machine.ts'
import { Flushes, type OnAnswer } from './flushes.ts'

export type Report = AnswerTo<{ readonly kind: 'query' }>
type OwnQuery = AskedOfNode & { readonly onAnswer?: OnAnswer }

const ROUTINE = new Set(['call', 'completion', 'queued', 'blocking', 'heard'])

/** The program machine, as its sessions see it. */
export interface Owner {
  /** The steps that wait for `review`, because a session or the scheduler is in the middle of one. */
  readonly steps: ((now: Instant) => void)[]
  review(now: Instant): void
}

/** A session within a program machine, which reviews each change of its state before the input returns. */
export class Member extends RoutedSession {
  /** True when the session had locks at its end. */
  hasLostLocks = false
  readonly flushes: Flushes = new Flushes((filter, onAnswer) => {
    const query = { kind: 'query', what: 'locks', scope: 'cluster', limit: 1, filter } as const
    const asked: OwnQuery = { kind: 'call', call: { ...query, call: this.nextNumber() }, onAnswer }
    this.#callFirst(asked)
  })
  readonly #owner: Owner

  constructor(options: RoutedOptions, owner: Owner) {
    super(options)
    this.#owner = owner
  }

  override handle(input: RoutedInput, now: Instant): void {
    super.handle(input, now)
    const { retryAt } = this.flushes
    if (retryAt !== undefined && (now >= retryAt || this.ended)) this.flushes.retry()
    const kind = input.kind === 'event' ? input.event.kind : input.kind
    if (!ROUTINE.has(kind) || this.ended || this.#owner.steps.length > 0) this.#owner.review(now)
  }

  override deadline(): Instant | undefined {
    return earliestOf(super.deadline(), this.flushes.retryAt)
  }

  askStatus(now: Instant, onReport: (report: Report | undefined, now: Instant) => void): void {
    const asked: OwnQuery = {
      kind: 'call',
      call: { kind: 'query', what: 'status', call: this.nextNumber() },
      onAnswer: (answer, at) => onReport(answer?.kind === 'report' ? answer : undefined, at),
    }
    this.handle(asked, now)
  }

  #callFirst(asked: Asked): void {
    this.#owner.steps.push((now) => {
      const { scheduler, sender } = this.failover
      if (this.ended || asked.call.kind === 'leave-space') this.handle(asked, now)
      else scheduler.putFirst(sender, this.ledger.add(asked))
    })
  }

  protected override emit(output: SessionOutput): void {
    if (output.kind === 'lost') this.hasLostLocks ||= this.ended !== undefined
    const onAnswer = output.kind === 'answered' && (output.asked as OwnQuery).onAnswer
    if (onAnswer) {
      this.#owner.steps.push((now) => onAnswer(output.answer, now))
      return
    }
    const race = this.discards.withhold(output, this)
    if (race === undefined) this.outputs.push(output)
    else {
      this.outputs.push(...race.instead)
      this.#callFirst(race.next)
    }
  }
}
