import type { Millis } from '@holdfast/primitives'
import type { SessionPort } from '@holdfast/session/internal'
import { clearInterval, performance, setInterval } from '@holdfast/transport/timers'
import type { ConnectAttempt } from '../base/errors.ts'
import { eitherSignal } from '../base/waiting.ts'

interface Candidate {
  /** Dials one address. Rejects with the reason of the signal when that aborts. */
  dial(signal: AbortSignal): Promise<SessionPort | ConnectAttempt>
  /** True while the address is answering a backlog of this process's dials. A further dial would only add to that work. */
  isBusy(): boolean
}

/** How many extra dials follow at the pace of the head start, while a node is unresponsive. */
const QUICK_REDIALS = 4
/** The pace of later ones. After an outage a session has under 2 s, and TCP may repeat a lost SYN later than that. */
const REDIAL_MS = 600
/** About how many turns of the event loop a handshake takes. */
const TURNS_MIN = 8
const POLL_MS = 25
/** A given reason saves the stack of a new error. */
const DECIDED = 'another node has answered first'

/**
 * Begins each dial when the one before has failed, or has had its head start, as browsers do (RFC 8305). While a node stays
 * silent, the dials begin again in turn, because one address may stand for many nodes. Resolves with the first port and its
 * index, and ends the other dials. Resolves with the failures, in order, when all have failed.
 */
export async function firstToAnswer(
  dials: readonly Candidate[],
  headStartMs: () => Millis,
  signal: AbortSignal | undefined,
): Promise<{ readonly port: SessionPort; readonly at: number } | readonly ConnectAttempt[]> {
  const decided = new AbortController()
  const over = eitherSignal(signal, decided.signal)
  const failures: ConnectAttempt[] = []
  let failed = 0
  let begun = 0
  let stopTimer: (() => void) | undefined
  return await new Promise<Awaited<ReturnType<typeof firstToAnswer>>>((resolve, reject) => {
    const take = (outcome: SessionPort | ConnectAttempt, turn: number): void => {
      if ('mayPass' in outcome) onFailed(outcome, turn)
      else if (decided.signal.aborted) outcome.close(DECIDED)
      else {
        decided.abort(DECIDED)
        resolve({ port: outcome, at: turn % dials.length })
      }
    }
    const onFailed = (attempt: ConnectAttempt, turn: number): void => {
      // A further dial does not lengthen the wait.
      if (turn >= dials.length) return
      failures[turn] = attempt
      failed += 1
      if (failed === dials.length) resolve(failures)
      else if (begun < dials.length) beginNext()
    }
    const beginNext = (): void => {
      const turn = begun
      if (decided.signal.aborted) return
      begun += 1
      stopTimer?.()
      const candidate = dials[turn % dials.length]
      const leastMs = begun < dials.length + QUICK_REDIALS ? 0 : REDIAL_MS
      const waitMs = (): Millis => Math.max(headStartMs(), leastMs)
      const wait = (): void => {
        stopTimer = afterHeadStart(waitMs, () => (candidate?.isBusy() ? wait() : beginNext()))
      }
      wait()
      candidate?.dial(over).then((outcome) => take(outcome, turn), reject)
    }
    beginNext()
  }).finally(() => {
    stopTimer?.()
    decided.abort(DECIDED)
  })
}

/** Also counts turns of the event loop, so that an overloaded program does not blame the node for its own delay. */
function afterHeadStart(waitMs: () => Millis, callback: () => void): () => void {
  const since = performance.now()
  let turns = 0
  const timer = setInterval(() => {
    turns += 1
    if (turns < TURNS_MIN || performance.now() - since < waitMs()) return
    clearInterval(timer)
    callback()
  }, POLL_MS)
  return () => clearInterval(timer)
}
