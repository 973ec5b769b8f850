import type { Instant } from '@holdfast/primitives'
import { lockModes, type SessionEvent } from '@holdfast/session'
import type { Outcome } from '@holdfast/session/internal'
import type { PacketCodec } from '@holdfast/transport/internal'
import { performance } from '@holdfast/transport/timers'
import type { NodeInput } from '../machine/index.ts'
import type { CloseReason } from '../machine/sessions/manager-context.ts'
import type { NodeEvent } from '../options/events.ts'
import { Availability } from './availability.ts'

/** Numbers by their labels. Each set of labels is small and fixed. */
export type Counts = Readonly<Record<string, number>>

// Each label begins at 0, because Prometheus sees no increase in a series that begins with its first event.
const OUTCOMES: Readonly<Record<Exclude<Outcome, 'unknown'>, 0>> = {
  granted: 0,
  denied: 0,
  deadlock: 0,
  cancelled: 0,
  'timed-out': 0,
  unlocked: 0,
  lost: 0,
  'nothing-to-cancel': 0,
  'not-found': 0,
  refused: 0,
}
const CLOSE_REASONS: Readonly<Record<CloseReason, 0>> = {
  'session-expired': 0,
  'authority-lost': 0,
  'node-evicted': 0,
  'node-stopped': 0,
  revoked: 0,
  asked: 0,
  refused: 0,
  continued: 0,
}
const MODES = Object.fromEntries(['none', ...lockModes].map((mode) => [mode, 0]))

/**
 * Event counters for metrics. This runs for every response to a session, so it only increments numbers;
 * formatting happens at scrape time.
 */
export class Tally {
  /** Calls for locks that have ended, by outcome and then by granted mode. */
  readonly calls: Record<string, Record<string, number>> = Object.fromEntries(
    Object.keys(OUTCOMES).map((outcome) => [outcome, { ...MODES }]),
  )
  readonly sessionsEnded: Record<string, number> = { ...CLOSE_REASONS }
  blockingCallbacks = 0
  readonly conversions: Record<string, number> = { ...OUTCOMES }
  readonly locksLost: Record<string, number> = { ...CLOSE_REASONS, 'lockspace-left': 0 }
  readonly bytes = { in: 0, out: 0 }
  remastered = 0
  failovers = 0
  deadlocks = 0
  recoveries = 0
  /** From the last new view to each stage of its recovery. */
  readonly recoverySeconds = { activated: 0, recovered: 0 }
  readonly availability: Availability = new Availability()
  #installedAt: Instant = 0
  /** The numbers of the pending conversions of each session. */
  readonly #converting = new Map<number, Set<number>>()

  /** Wraps a codec to count its bytes. */
  counting(codec: PacketCodec): PacketCodec {
    return {
      encode: (packet) => {
        const encoded = codec.encode(packet)
        for (const frame of encoded.frames) this.bytes.out += frame.length
        return encoded
      },
      decode: (frame) => {
        this.bytes.in += frame.length
        return codec.decode(frame)
      },
    }
  }

  onInput(input: NodeInput): void {
    if (input.kind === 'session-gone') this.#converting.delete(input.session)
    if (input.kind !== 'session-call' || input.call.kind !== 'convert') return
    const calls = this.#converting.get(input.session) ?? new Set()
    this.#converting.set(input.session, calls.add(input.call.call))
  }

  onSessionEvent(session: number, event: SessionEvent): void {
    if (event.kind === 'closed') this.#converting.delete(session)
    if (event.kind === 'completion') {
      const { outcome, mode = 'none' } = event
      const modes = this.calls[outcome]
      if (modes === undefined) this.calls[outcome] = { [mode]: 1 }
      else addOne(modes, mode)
      if (this.#converting.get(session)?.delete(event.call)) addOne(this.conversions, outcome)
    } else if (event.kind === 'blocking') this.blockingCallbacks += 1
    else if (event.kind === 'replay') this.failovers += 1
    else if (event.kind === 'lost') addOne(this.locksLost, 'lockspace-left')
    else if (event.kind === 'closed') addOne(this.sessionsEnded, event.reason)
  }

  onNodeEvent(event: NodeEvent): void {
    this.availability.onEvent(event)
    if (event.kind === 'installed') this.#installedAt = performance.now()
    if (event.kind === 'recovered') this.recoveries += 1
    if (event.kind === 'activated' || event.kind === 'recovered') {
      this.recoverySeconds[event.kind] = (performance.now() - this.#installedAt) / 1_000
    }
    if (event.kind === 'locks-lost')
      this.locksLost[event.why] = (this.locksLost[event.why] ?? 0) + event.count
    if (event.kind === 'locks' && event.fact.kind === 'taken-over')
      this.remastered += event.fact.count ?? 1
    if (event.kind === 'locks' && event.fact.kind === 'deadlock') this.deadlocks += 1
  }
}

function addOne(counts: Record<string, number>, labelValue: string): void {
  counts[labelValue] = (counts[labelValue] ?? 0) + 1
}
