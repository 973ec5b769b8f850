/**
 * The faults of a world, for deciding whether they may cost a program its locks. Faults that follow each other
 * before the cluster has recovered count as one outage, with the gaps between them.
 */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'

export interface LoggedFault {
  /**
   * - `outage`: tolerated up to a length.
   * - `graceful`: a node restarts or is drained, as in an upgrade. Like `one-node`, but over when the node is back.
   * - `one-node`: the other nodes can go on, so by itself it is tolerated at any length.
   * - `severe`: the session timeout promises nothing.
   * - `revocation`: an operator revokes a lock or a session. That explains only losses with that reason.
   * - `block`: a program blocks its event loop. That excuses nothing, and adds to no outage.
   */
  readonly kind: 'outage' | 'graceful' | 'one-node' | 'severe' | 'revocation' | 'block'
  /** The node that a fault of one node hits, if that is known. */
  readonly node?: NodeName | undefined
  /** Absent for a fault of the cluster, which hits all programs. */
  readonly program?: string | undefined
}

interface Entry extends LoggedFault {
  readonly from: Instant
  until: Instant
}

interface Fault extends Entry {
  readonly recoveredAt: Instant
}

interface Outage {
  readonly from: Instant
  until: Instant
  recoveredAt: Instant
  readonly faults: Entry[]
}

/** In lease durations. The default timeout of 10 s tolerates 6 s and 5 s. */
const MARGIN = { program: 4 / 3, cluster: 5 / 3 }
/** What a session without a timeout tolerates, in lease durations: half of its stall tolerance, and one heartbeat. */
const LEAST = { program: 1 / 3, cluster: 1 / 6 }
/** How many lease durations after a fault each lease is renewed. */
const RECOVERY = { program: 1 / 2, graceful: 1 / 2, cluster: 2 }
const ROUNDING_MS = 0.01

interface Setup {
  readonly now: () => Instant
  readonly promiseMs: Millis
  /** How long after its recovery an outage may still end a lease. */
  readonly reachMs: Millis
}

export interface Victim {
  readonly program: string
  /** Its session timeout. */
  readonly timeoutMs: Millis
  /** The node that it embeds. */
  readonly host?: NodeName | undefined
}

export class FaultLog {
  readonly #setup: Setup
  readonly #entries: Entry[] = []

  constructor(setup: Setup) {
    this.#setup = setup
  }

  /** Returns the function that ends a fault of unknown length. */
  add(fault: LoggedFault, lengthMs: Millis = Infinity): () => void {
    const { now } = this.#setup
    const entry = { ...fault, from: now(), until: now() + lengthMs }
    this.#entries.push(entry)
    return () => {
      entry.until = Math.min(entry.until, now())
    }
  }

  /** True after an outage that the program's session need not survive, if its effects could last until `since`. */
  exceeds({ program, timeoutMs, host }: Victim, since?: Instant): boolean {
    const { promiseMs } = this.#setup
    const isFatal = (one: Entry): boolean => one.kind === 'severe' || hits(one, host)
    // An absent node costs a program only its failover, so what comes after that is judged by itself.
    const withFailovers = this.#faultsOf(program).map((one) =>
      isAbsence(one) && !isFatal(one)
        ? { ...one, until: one.from, recoveredAt: Math.min(one.recoveredAt, one.from + promiseMs) }
        : one,
    )
    return this.#outagesIn(withFailovers, since).some(({ from, until, faults }) => {
      if (faults.some(isFatal)) return true
      const scope = scopeOf(faults)
      const toleratedMs = Math.max(timeoutMs - MARGIN[scope] * promiseMs, LEAST[scope] * promiseMs)
      return until - from > toleratedMs + ROUNDING_MS
    })
  }

  /** True when something had failed at some time in this span, and the cluster had not recovered from it. */
  hadFailure(program: string, from: Instant, until: Instant = from): boolean {
    return this.#recent(program, from)
      .filter(({ faults }) => faults.some(({ kind }) => kind !== 'graceful'))
      .some((outage) => outage.from <= until && from <= outage.recoveredAt)
  }

  /** True when an operator has revoked something that may have been the program's, shortly before `since` or later. */
  hadRevocation(program: string, since: Instant): boolean {
    // A program that blocks learns of it only afterwards.
    const blockedAt = this.#blocks(program, since).map(({ from }) => from)
    const from = Math.min(since, ...blockedAt) - this.#setup.reachMs
    return this.#entries.some(
      (one) =>
        one.kind === 'revocation' && (one.program ?? program) === program && from <= one.until,
    )
  }

  describe(program: string, since?: Instant): string {
    const faults = this.#recent(program, since).flatMap((outage) => outage.faults)
    const texts = [...faults, ...this.#blocks(program, since).slice(-3)].map(
      (one) =>
        `${one.kind} of ${one.program ?? one.node ?? 'all'} ${Math.round(one.from)}-${Math.round(one.until)}`,
    )
    return texts.join(', ') || 'no fault'
  }

  #blocks(program: string, since: Instant = this.#setup.now()): readonly Entry[] {
    const from = since - this.#setup.reachMs
    return this.#entries.filter(
      (one) => one.kind === 'block' && one.program === program && from <= one.until,
    )
  }

  #recent(program: string, since?: Instant): readonly Outage[] {
    return this.#outagesIn(this.#faultsOf(program), since)
  }

  #faultsOf(program: string): readonly Fault[] {
    const { now, promiseMs } = this.#setup
    return this.#entries
      .filter(({ kind }) => kind !== 'revocation' && kind !== 'block')
      .filter((one) => (one.program ?? program) === program)
      .map((one) => {
        const until = Math.min(one.until, now())
        const recovery = RECOVERY[one.kind === 'graceful' ? one.kind : scopeOf([one])]
        return { ...one, until, recoveredAt: until + recovery * promiseMs }
      })
  }

  #outagesIn(faults: readonly Fault[], since: Instant = this.#setup.now()): readonly Outage[] {
    const outages: Outage[] = []
    for (const fault of faults) {
      const { from, until, recoveredAt } = fault
      if (from > (outages.at(-1)?.recoveredAt ?? -Infinity))
        outages.push({ from, until, recoveredAt, faults: [] })
      const last = outages.at(-1) as Outage
      last.faults.push(fault)
      last.until = Math.max(last.until, until)
      last.recoveredAt = Math.max(last.recoveredAt, recoveredAt)
    }
    return outages.filter(({ recoveredAt }) => since <= recoveredAt + this.#setup.reachMs)
  }
}

function isAbsence({ kind }: LoggedFault): boolean {
  return kind === 'one-node' || kind === 'graceful'
}

function scopeOf(faults: readonly LoggedFault[]): 'program' | 'cluster' {
  return faults.every(({ program }) => program !== undefined) ? 'program' : 'cluster'
}

/** An embedded session cannot leave its node. */
function hits({ kind, node }: LoggedFault, host: NodeName | undefined): boolean {
  return host !== undefined && (node === undefined ? kind === 'one-node' : node === host)
}
