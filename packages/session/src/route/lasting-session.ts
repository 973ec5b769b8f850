/**
 * A session that keeps its id and its locks when its connection or its node fails. A node is only its present *route*. This
 * machine stands between a session machine and the connections. `../../docs/moves.md` has the rules and the proof.
 *
 *   serving ── the connection ends, the node leaves or stalls ──► attach elsewhere ──► confirm ──► replay ──► serving
 *
 * Invariants:
 *   R1  The promises follow each other without a gap. After a gap, only a session without locks and calls on them moves.
 *   R2  The session confirms only its newest attach. From then on it trusts only that node, and ignores the earlier ones.
 *   R3  An earlier connection stays open until `resumed` or `closed`. Its node may take its end for the end of the program.
 *   R4  Calls keep their order: those of the ledger first, and then those that came during the move.
 */

import { earliestOf, Fifo, type Instant } from '@holdfast/primitives'
import type { SessionEnd } from '../ends.ts'
import { toEnd } from '../machine/call-ends.ts'
import type { Event } from '../machine/session-words.ts'
import type { SessionCall, SessionEvent } from '../messages.ts'
import { ticketOf } from '../ticket.ts'
import { Ledger } from './ledger.ts'
import { Line } from './line.ts'
import { NextNode, type Wish } from './next-node.ts'
import { replay, settle, weightOf } from './replay.ts'
import { Saves } from './saves.ts'
import {
  type LastingInput,
  type LastingOptions,
  type LastingOutput,
  type LastingSession,
  OWN_CALL,
} from './words.ts'

/** The session sends so many calls or entries, and then waits for a pong. Otherwise its pings would wait behind them. */
const PORTION = 2_048
/** A session that only waits gives its node up after so many pings in vain. */
const PINGS_IN_VAIN_MAX = 3
const MOVES_ON: readonly string[] = ['authority-lost', 'node-evicted', 'node-stopped']
const NOTHING: readonly LastingOutput[] = []

/** Creates a session on its first connection. Give it the call `introduce` first, if there is one. */
export function createLastingSession(options: LastingOptions): LastingSession {
  return new Lasting(options)
}

class Lasting implements LastingSession {
  readonly #options: LastingOptions
  readonly #put = (output: LastingOutput): void => void this.#outputs.push(output)
  readonly #ledger = new Ledger()
  readonly #saves = new Saves(this.#put)
  readonly #next: NextNode
  #outputs: LastingOutput[] = []
  #line: Line
  #earlier: Line[] = []
  #route = 0
  #phase: 'serving' | 'moving' | 'replaying' | 'over' = 'serving'
  #introduction: SessionCall | undefined
  #replay: Iterator<SessionCall> | undefined
  /** The calls that wait for the end of a move, or behind such calls. */
  readonly #waiting = new Fifo<SessionCall>()
  /** True from the end of a portion until its pong. */
  #isPaused = false
  /** Since when the ledger has not been empty at any ping. */
  #busySince: Instant | undefined
  /** The event with which the present node has ended the session. */
  #lastEvent: Event<'closed'> | undefined
  #wantsSpare = false
  #now: Instant = 0

  constructor(options: LastingOptions) {
    const { limits, first } = options
    this.#options = options
    this.#line = new Line(first, limits.guardMs, this.#put)
    this.#next = new NextNode({
      limits,
      put: this.#put,
      present: () => this.#line,
      attach: (line, now) => this.#attach(line, now),
    })
  }

  handle(input: LastingInput, now: Instant): void {
    if (this.#phase === 'over') {
      if (input.kind === 'dialed') this.#put({ kind: 'hang-up', connection: input.connection })
      return
    }
    if (input.kind === 'call' && 'lock' in input.call) this.#sendInTurn(input.call)
    else if (input.kind === 'event' && input.event.kind === 'completion')
      this.#onEvent(input.connection, input.event, now)
    else {
      this.#now = now
      this.#take(input, now)
      this.#watch(now)
    }
  }

  #take(input: LastingInput, now: Instant): void {
    if (input.kind === 'call') this.#onCall(input.call, now)
    else if (input.kind === 'event') this.#onEvent(input.connection, input.event, now)
    else if (input.kind === 'disconnected') this.#onDisconnected(input, now)
    else if (input.kind === 'dialed') this.#next.onDialed(input)
    else if (input.kind === 'not-dialed') this.#next.onNotDialed(input.goesOn, now)
    else if (input.kind === 'close') this.#end(undefined)
    else if (input.kind === 'clock-jumped')
      for (const line of [this.#line, this.#next.line]) line?.forget()
  }

  drain(): readonly LastingOutput[] {
    if (this.#outputs.length === 0) return NOTHING
    const taken = this.#outputs
    this.#outputs = []
    return taken
  }

  deadline(): Instant | undefined {
    if (this.#phase === 'over') return undefined
    const { end, stalledAt, until } = this.#line
    const due = end === undefined ? stalledAt : until
    return earliestOf(this.#next.deadline(), due !== undefined && due > this.#now ? due : undefined)
  }

  // --- calls ---------------------------------------------------------------------------------------

  #onCall(call: SessionCall, now: Instant): void {
    const line = this.#line
    if (call.kind === 'introduce') {
      this.#introduction = call
      line.send(call)
    }
    if (this.#route === 0) {
      this.#route = 1
      const { secret, lasts = true } = this.#options
      line.send({
        kind: 'ticket',
        call: OWN_CALL,
        outliveMs: line.terms.outliveMs,
        ticket: ticketOf({ secret, lasts }),
      })
    }
    if (call.kind === 'ping') this.#ping(call.call, now)
    else if (call.kind === 'save') this.#saves.ask(call.call, line, this.#next, now)
    else if (call.kind === 'close') this.#end(undefined)
    // A program asks for the status when its calls wait.
    else if (call.kind === 'query' && call.what === 'status' && line.end === undefined)
      this.#send(call)
    else if (call.kind !== 'introduce') this.#sendInTurn(call)
  }

  #ping(call: number, now: Instant): void {
    this.#line.ping(now, call)
    this.#next.onPing(now)
    this.#busySince = this.#ledger.size === 0 ? undefined : (this.#busySince ?? now)
    const isBusy = now - (this.#busySince ?? now) >= this.#options.limits.backUpAfterMs
    this.#wantsSpare ||= isBusy && this.#line.attached?.hasOthers === true
  }

  #sendInTurn(call: SessionCall): void {
    const isFree =
      this.#phase === 'serving' && this.#replay === undefined && this.#line.end === undefined
    if (isFree && this.#waiting.length === 0) this.#send(call)
    else this.#waiting.push(call) // R4
  }

  #send(call: SessionCall): void {
    if (call.kind === 'give-up') this.#ledger.strike(new Set(call.locks))
    else this.#ledger.onCall(call as Parameters<Ledger['onCall']>[0])
    this.#line.send(call)
  }

  #sendPortion(now: Instant): void {
    let left = PORTION
    while (left > 0 && this.#replay !== undefined) {
      const next = this.#replay.next()
      if (next.done === true) this.#replay = undefined
      else {
        this.#line.send(next.value)
        left -= weightOf(next.value)
      }
    }
    for (; left > 0 && this.#phase === 'serving'; left -= 1) {
      const call = this.#waiting.take()
      if (call === undefined) break
      this.#send(call)
    }
    this.#isPaused = left <= 0
    if (this.#isPaused) this.#line.ping(now)
  }

  // --- events --------------------------------------------------------------------------------------

  #onEvent(connection: number, event: SessionEvent, now: Instant): void {
    const [line, next] = [this.#line, this.#next.line]
    if (connection === line.terms.connection) {
      if (line.end === undefined) this.#onOwnEvent(event, now)
    } else if (connection !== next?.terms.connection) this.#onEarlierEvent(connection, event)
    else if (event.kind === 'closed' && event.reason === 'revoked') this.#onClosed(event)
    else if (this.#next.onEvent(next, event, now)) this.#confirmIfBetter(next, now)
  }

  /** A node that has ended its route frees nothing when the connection ends, so that end must not count as a break. */
  #onEarlierEvent(connection: number, { kind }: SessionEvent): void {
    if (kind !== 'closed') return // R2
    this.#earlier.find(({ terms }) => terms.connection === connection)?.hangUp({ close: false }) // R3
  }

  #onOwnEvent(event: SessionEvent, now: Instant): void {
    const line = this.#line
    if (event.kind === 'pong') this.#onPong(event, now)
    else if (event.kind === 'replay' || event.kind === 'resumed') this.#onStep(event.kind, now)
    else if (event.kind === 'closed') this.#onClosed(event)
    else if (
      (event.kind === 'saved' || event.kind === 'refused') &&
      this.#saves.onAnswer(event, line)
    )
      return
    else if ('call' in event && event.call === OWN_CALL) {
      if (event.kind === 'refused')
        this.#onClosed({ kind: 'closed', reason: 'refused', detail: event.reason })
    } else this.#passOn(event, now)
  }

  #passOn(event: SessionEvent, now: Instant): void {
    const line = this.#line
    if (event.kind === 'opened') line.opened = event
    if (event.kind === 'attached') line.attached = event
    if (event.kind === 'leaving') line.isLeaving = true
    this.#ledger.onEvent(event, now)
    if (event.kind !== 'queued') this.#tell(withoutNoted(event))
  }

  #tell(event: SessionEvent): void {
    this.#put({ kind: 'event', event })
  }

  /** The promise travels as news, so that a pong of an earlier route cannot undo R2 in a program that has blocked. */
  #onPong(pong: Event<'pong'>, now: Instant): void {
    const { call, authorityMs } = pong
    const at = this.#line.onPong(pong, now)
    if (at !== undefined) this.#put({ kind: 'news', news: { kind: 'answered', at, authorityMs } })
    if (call !== OWN_CALL) this.#tell({ ...pong, authorityMs: 0 })
    else if (this.#isPaused) this.#sendPortion(now)
  }

  #onClosed(event: Event<'closed'>): void {
    const line = this.#line
    if (line.attached === undefined || !MOVES_ON.includes(event.reason)) {
      // The program must stop using its locks before the node hears `close`.
      this.#put({ kind: 'news', news: { kind: 'ended', end: toEnd(event) } })
      line.attached = undefined
      this.#tell(event)
      return
    }
    const { keptMs } = event
    if (keptMs !== undefined && line.heardAt < line.until) {
      // The next start begins after each ping that this one has answered.
      line.until = Math.max(line.until, line.untilBy(line.heardAt, keptMs))
      this.#put({ kind: 'news', news: { kind: 'answered', at: line.heardAt, authorityMs: keptMs } })
    }
    line.hangUp({ close: false })
    this.#lastEvent = event
    this.#onLineEnded(toEnd(event))
  }

  #onDisconnected(
    { connection, reason, isOwn }: Extract<LastingInput, { kind: 'disconnected' }>,
    now: Instant,
  ): void {
    const line = [this.#line, this.#next.line, ...this.#earlier].find(
      (one) => one?.terms.connection === connection,
    )
    if (line === undefined || line.end !== undefined) return
    line.end = reason
    if (line === this.#next.line) {
      this.#next.drop(now)
      return
    }
    // With `outliveMs` 0 a living node has freed the locks. So the end of the connection must prove the node's death.
    const mayBeFreed = line.terms.outliveMs === 0 && (isOwn || line.terms.mayBreak)
    if (line.attached === undefined || (mayBeFreed && this.#ledger.size > 0)) this.#end(reason)
    else if (line === this.#line) this.#onLineEnded({ reason: 'connection-lost', detail: reason })
  }

  #onLineEnded(end: SessionEnd): void {
    this.#put({ kind: 'news', news: { kind: 'ended', end } })
    this.#tell({ kind: 'moving' })
  }

  // --- moving --------------------------------------------------------------------------------------

  #mayMove(now: Instant): boolean {
    return this.#line.attached !== undefined && (now < this.#line.until || this.#ledger.size === 0) // R1
  }

  #watch(now: Instant): void {
    if (this.#phase === 'over') return
    const { end, stalledAt, pingsInVain, attached, until } = this.#line
    const isStalled = now >= (stalledAt ?? Number.POSITIVE_INFINITY)
    const mayMove = this.#mayMove(now)
    // The next start of a node that is alone would wait for a session that is on its disk.
    const isNeeded = now < until && (this.#ledger.size > 0 || this.#saves.isWanted)
    if (end !== undefined && (!mayMove || (!isNeeded && this.#next.isInVain))) this.#end(end)
    else if (!mayMove && attached !== undefined && isStalled && pingsInVain > PINGS_IN_VAIN_MAX)
      this.#end('the node answers no more')
    else this.#search(mayMove, isStalled, now)
  }

  #search(mayMove: boolean, isStalled: boolean, now: Instant): void {
    const { end, isLeaving, attached } = this.#line
    const isInTrouble = end !== undefined || isLeaving || isStalled
    this.#wantsSpare ||= this.#saves.wantsSpare
    const spare: Wish = this.#wantsSpare && attached !== undefined ? 'spare' : undefined
    this.#next.watch(mayMove && isInTrouble ? 'move' : spare, now)
    this.#saves.watch(this.#next)
  }

  #attach(line: Line, now: Instant): void {
    this.#route += 1
    if (this.#introduction !== undefined) line.send(this.#introduction)
    const { secret } = this.#options
    line.send({
      kind: 'attach',
      call: OWN_CALL,
      secret,
      route: this.#route,
      locks: this.#ledger.size,
      outliveMs: line.terms.outliveMs,
    })
    this.#saves.onAttach(line, this.#line)
    line.ping(now)
  }

  /** A node whose own lease is about to end must not cost the session the time to find a better one. */
  #confirmIfBetter(next: Line, now: Instant): void {
    const last = this.#line
    const leftMs = Math.min(last.until - now, last.promise?.authorityMs ?? 0)
    const isEnough = next.until > now && next.until - now >= leftMs / 2
    const isBetter = last.end !== undefined || last.isLeaving || next.outlasts(last)
    if (!this.#mayMove(now) || !isEnough || !isBetter || next.promise === undefined) {
      this.#next.drop(now)
      return
    }
    const { completions, doubts } = settle(this.#ledger)
    this.#put({ kind: 'news', news: { kind: 'moved', ...next.promise } }) // R2
    this.#next.take(now)
    this.#saves.onMoved()
    this.#earlier.push(last) // R3
    this.#line = next
    this.#phase = 'moving'
    this.#replay = undefined
    this.#isPaused = false
    this.#lastEvent = undefined

    next.send({
      kind: 'confirm',
      call: OWN_CALL,
      ...(this.#ledger.size > 0 && { entries: this.#ledger.held.size }),
    })
    this.#tell({ kind: 'moving', doubts })
    for (const completion of completions) this.#tell(completion)
  }

  #onStep(step: 'replay' | 'resumed', now: Instant): void {
    const { opened } = this.#line
    if (step === 'replay' && this.#phase === 'moving') {
      this.#phase = 'replaying'
      this.#replay = replay(this.#ledger, now)
    } else if (step === 'resumed' && this.#phase === 'replaying' && opened !== undefined) {
      this.#phase = 'serving'
      for (const line of this.#earlier.splice(0)) line.hangUp({ close: false })
      this.#tell({
        kind: 'moved',
        session: opened.session,
        leaseMs: opened.leaseMs,
        node: opened.node,
      })
    }
    if (!this.#isPaused) this.#sendPortion(now)
  }

  /** `reason` is absent when the session machine has ended. Only then do the nodes hear that the program has let go. */
  #end(reason: string | undefined): void {
    // A persistent lock whose unlock was not sent would stay as an orphan.
    while (reason === undefined && this.#phase === 'serving' && this.#waiting.length > 0)
      this.#send(this.#waiting.take() as SessionCall)
    if (this.#lastEvent !== undefined && reason !== undefined) this.#tell(this.#lastEvent)
    for (const line of [this.#line, this.#next.line, ...this.#earlier])
      line?.hangUp({ close: reason === undefined })
    this.#phase = 'over'
    if (reason !== undefined) this.#put({ kind: 'ended', reason })
  }
}

/** Only the ledger needs `noted`. */
function withoutNoted(event: SessionEvent): SessionEvent {
  if (event.kind !== 'completion' || event.noted === undefined) return event
  const { noted: _, ...completion } = event
  return completion
}
