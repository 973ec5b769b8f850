/**
 * The store of a world: one record with an atomic compare-and-swap. Everything else about it may go wrong.
 */
import {
  type Call,
  type Calls,
  declareDead,
  isJournal,
  type JournalEntry,
  type ProcessId,
  type RegisterAnswer,
  type RegisterRequest,
  type SharedRecord,
  type Steps,
  StoredJournal,
  type StoredText,
  versionOf,
} from '@holdfast/membership/internal'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { drawWithin } from '@holdfast/simulator'
import { Violation } from '../../checkers/checker.ts'
import { SimTable } from './sim-table.ts'

export const CLUSTER = 'swarm'
const TABLE = `${CLUSTER}.tickets`
/** How long after the state machine the real driver gives up a request. */
const OVERTIME_MS = 20

/** The faults injected into one request. */
export interface RequestFaults {
  /** The request is not executed. The node receives an error, or nothing. */
  readonly fails?: 'loudly' | 'silently'
  /** The request is executed this much later. */
  readonly lateMs?: Millis
  /** Draws how long each call of the request waits before it is executed, as in the queue of a pooler. */
  readonly queueMs?: (() => Millis) | undefined
  /** The response arrives this much later. */
  readonly answerLateMs?: Millis
  /** The request is executed, but the node receives an error. */
  readonly losesAnswer?: boolean
  /** A proxy sends the request a second time, this much later. */
  readonly repeatMs?: Millis
  /** A compare-and-swap changes nothing, as on a server that a failover has left behind. */
  readonly isRefused?: boolean
  /** A read is stale by this long. */
  readonly staleMs?: Millis
  /** The register gets the response, but the state machine has just given up. */
  readonly isAbandoned?: boolean
  /** Runs right after the first call of the request. */
  readonly meanwhile?: () => void
}

export type StoreRule = (node: NodeName, request: RegisterRequest) => RequestFaults | undefined

export interface Time {
  readonly now: Instant
  after(delay: Millis, action: () => void): void
  random(label: string): Random
}

interface Caller {
  readonly node: NodeName
  readonly request: RegisterRequest
  refuses(socket: string): boolean
  isRunning(): boolean
  onAnswer(answer: RegisterAnswer): void
}

/** One request in progress. */
interface Run extends Caller {
  readonly until: Instant
  /** The faults of its next call. */
  faults: RequestFaults
  latencyMs: Millis
  /** The timelines that had ended when it read the record. */
  ended?: readonly (string | undefined)[]
}

type Value = RecordWithAddress | undefined

/** A record with the address under which its writer knew the store. */
type RecordWithAddress = SharedRecord & { readonly place?: string }

export class SimStore {
  /** The address under which that node knows this store. */
  addressOf: (node: NodeName) => string = () => 'store'
  /** Absent for a store that tracks no timeline. */
  timeline: string | undefined
  /** True once a failover has begun a new timeline, on which epochs may come again. */
  hasFailedOver = false
  #failoverAt: Instant | undefined
  /** A restore or failover keeps it, which is the worst case. */
  journal: StoredText | undefined
  readonly table: SimTable
  /** What the store does with the names of the journal and the table. */
  secondName: 'works' | 'ignored' | 'hangs' | 'needs-check' = 'works'
  /** What a read returns in place of a missing record. */
  stranger: StoredText | undefined
  /** A standby answers reads, and has no timeline yet. */
  isStandby = false
  #endedTimelines: readonly (string | undefined)[] = []
  readonly #time: Time
  readonly #random: Random
  readonly #latencyMs: Millis
  readonly #rules = new Set<StoreRule>()
  readonly #history: { readonly at: Instant; readonly record: Value }[] = []
  /**
   * Set while the standby is unavailable: the last record that it has. Writes are then visible, but not
   * acknowledged.
   */
  #standby: { readonly record: Value } | undefined

  constructor(time: Time, latencyMs: Millis) {
    this.#time = time
    this.table = new SimTable(time)
    this.#random = time.random('store')
    this.#latencyMs = latencyMs
  }

  get record(): Value {
    return this.#history.at(-1)?.record
  }

  /** Replaces the record, as an operator does who deletes it or restores a backup. A backup brings its table. */
  put(record: Value): void {
    const written =
      record && record !== this.record && this.#history.find((one) => one.record === record)
    if (written) this.table.put(this.table.stateAt(written.at))
    this.#history.push({ at: this.#time.now, record })
  }

  /** The primary stops, and a server with that record takes its place. */
  promote(record: Value, timeline: string | undefined = this.#nextTimeline()): void {
    if (timeline !== this.timeline) this.#endedTimelines = [...this.#endedTimelines, this.timeline]
    this.isStandby = false
    this.timeline = timeline
    this.hasFailedOver = timeline !== undefined
    this.#failoverAt = this.#time.now
    this.put(record)
  }

  #nextTimeline(): string | undefined {
    return this.timeline && this.#random.hex16()
  }

  /** Returns a function that removes the rule. */
  install(rule: StoreRule): () => void {
    this.#rules.add(rule)
    return () => void this.#rules.delete(rule)
  }

  cut(nodes: readonly NodeName[], fails: RequestFaults['fails'] = 'silently'): () => void {
    return this.install((node) => (nodes.includes(node) ? { fails } : undefined))
  }

  /**
   * Returns a function that brings the standby back, or promotes it. `undefined` when the standby is already
   * unavailable.
   */
  loseStandby(): ((isPromoted: boolean) => void) | undefined {
    if (this.#standby !== undefined) return undefined
    const failOver = this.lag()
    this.#standby = { record: this.record }
    return (isPromoted) => {
      this.#standby = undefined
      if (isPromoted) failOver()
    }
  }

  /** Returns a function that promotes a standby with today's content. */
  lag(): () => void {
    const [{ record }, table] = [this, this.table.stateAt()]
    return () => {
      this.promote(record)
      this.table.put(table)
    }
  }

  /** A second store with the current record, like a dump or a branch of a database. */
  copy(): SimStore {
    const copy = new SimStore(this.#time, this.#latencyMs)
    copy.addressOf = this.addressOf
    copy.timeline = this.#nextTimeline()
    copy.put(this.record)
    copy.table.put(this.table.stateAt())
    copy.journal = this.journal
    return copy
  }

  /** Adds the entries to the journal at once, as a process does that exits. */
  exchange(place: string, added: readonly JournalEntry[], record: Value): void {
    const journal = new StoredJournal(CLUSTER, () => this.#random.hex16())
    const steps = journal.exchange(added, { place, serial: versionOf(record).serial })
    for (let step = steps.next(); !step.done;) step = steps.next(this.#execute(step.value, {}))
  }

  /** What `holdfast declare-dead` writes about the present record. */
  declareDead(dead: readonly ProcessId[], isAll: boolean): void {
    const { record, timeline } = this
    if (record === undefined) return
    const declaration = { record, dead, all: isAll ? { timeline } : undefined }
    const steps = declareDead(CLUSTER, declaration, () => this.#random.hex16())
    for (let step = steps.next(); !step.done;) step = steps.next(this.#execute(step.value, {}))
  }

  /** Executes the calls with which the register answers a request. */
  serve(steps: Steps<RegisterAnswer>, caller: Caller): void {
    const { node, request } = caller
    const faults = Object.assign({}, ...[...this.#rules].map((rule) => rule(node, request)))
    const until = this.#time.now + request.withinMs + OVERTIME_MS
    const run: Run = { ...caller, faults, until, latencyMs: this.#latencyMs }
    this.#drive(steps, run, (answer) => {
      if (!request.table && answer.outcome === 'found' && run.ended?.includes(answer.timeline))
        throw new Violation('register', `${node} takes a record for one of an earlier timeline`)
      if (faults.isAbandoned !== true) caller.onAnswer(answer)
    })
  }

  #drive<Result>(steps: Steps<Result>, run: Run, done: (result: Result) => void): void {
    const resume = (result?: unknown): void => {
      if (!run.isRunning() || this.#time.now >= run.until) return
      const step = steps.next(result)
      if (step.done) done(step.value)
      else if (step.value.name === 'refuses') resume(run.refuses(String(step.value.args[0])))
      else if (step.value.name === 'within') this.#within(step.value, run, resume)
      else this.#send(step.value, run, resume)
    }
    resume()
  }

  #within({ args }: Call, run: Run, resume: (result?: unknown) => void): void {
    const [ms, steps] = args as Parameters<Calls['within']>
    let isOver = false
    const end = (result?: unknown): void => {
      if (isOver) return
      isOver = true
      resume(result)
    }
    this.#time.after(ms, end)
    if (this.secondName !== 'hangs') this.#drive(steps, { ...run, until: this.#time.now + ms }, end)
  }

  /** The first call of a request has its faults, and most of its latency. */
  #send(call: Call, run: Run, resume: (result: unknown) => void): void {
    const { faults, latencyMs, request } = run
    run.faults = { staleMs: faults.staleMs ?? 0, queueMs: faults.queueMs }
    run.latencyMs = this.#latencyMs / 10
    const travel = (lateMs: Millis | undefined, action: () => void): void =>
      this.#time.after((lateMs ?? 0) + drawWithin(this.#random, latencyMs), action)
    const fail = (): void => run.onAnswer({ ...UNKNOWN, request: request.request })
    if (faults.fails === 'loudly') travel(faults.answerLateMs, fail)
    if (faults.fails !== undefined) return
    if (faults.repeatMs !== undefined)
      travel(faults.repeatMs, () => this.#execute(call, faults, run))
    travel((faults.lateMs ?? 0) + (faults.queueMs?.() ?? 0), () => {
      const result = this.#execute(call, faults, run)
      if (call.name === 'read') run.ended = this.#endedTimelines
      if (this.isStandby) run.ended = []
      faults.meanwhile?.()
      if (result === true && this.#standby !== undefined) return
      travel(faults.answerLateMs, faults.losesAnswer === true ? fail : () => resume(result))
    })
  }

  #execute({ name, args }: Call, { staleMs = 0, isRefused }: RequestFaults, run?: Run): unknown {
    const [key, expected, next] = args as Parameters<Calls['swap']>
    const isRecord = key === CLUSTER || (this.secondName === 'ignored' && name !== 'swapRows')
    if (name === 'timeline') return this.#reportTimeline()
    if (name === 'readRows') return this.table.read(staleMs, args[1] as object)
    if (name === 'read') return isRecord ? this.#read(staleMs) : this.#readBeside(key, staleMs)
    if (name === 'check' && this.secondName === 'needs-check') this.secondName = 'works'
    if (name === 'check' || isRefused || this.isStandby) return false
    if (/\P{ASCII}/u.test(next.text))
      throw new Violation('register', 'a database may refuse a text that is not ASCII')
    return isRecord ? this.#swap(expected, next, run) : this.#swapBeside(key, expected, next)
  }

  #readBeside(key: string, staleMs: Millis): StoredText | undefined {
    return key === TABLE ? this.table.read(staleMs).record : this.journal
  }

  #swapBeside(key: string, expected: string | undefined, next: StoredText): boolean {
    if (key !== TABLE) return this.#swapJournal(expected, next)
    const isPrepared = Object.hasOwn(next, 'rows') || this.secondName !== 'needs-check'
    const { timeline = this.timeline } = next
    return isPrepared && timeline === this.timeline && this.table.swap(expected, next)
  }

  #reportTimeline(): ReturnType<Calls['timeline']> {
    if (this.timeline === undefined) return undefined
    const failoverAgeMs = this.#failoverAt && this.#time.now - this.#failoverAt
    return this.isStandby ? {} : { id: this.timeline, failoverAgeMs }
  }

  #read(staleMs: Millis): StoredText | undefined {
    const record = this.#history.findLast(({ at }) => at <= this.#time.now - staleMs)?.record
    return record ? { stamp: record.stamp, text: JSON.stringify(record) } : this.stranger
  }

  #swap(expected: string | undefined, next: StoredText, run: Run | undefined): boolean {
    const { stamp, text, timeline = this.timeline } = next
    if (timeline !== this.timeline || expected !== (this.record ?? this.stranger)?.stamp)
      return false
    const content: object = JSON.parse(text)
    if (!('view' in content))
      throw new Violation('register', 'a journal or a table is in the place of the record')
    if (run?.request.timeline !== timeline)
      throw new Violation('register', `${run?.node} writes on a timeline that it does not know`)
    this.#history.push({ at: this.#time.now, record: { ...(content as SharedRecord), stamp } })
    return true
  }

  #swapJournal(expected: string | undefined, next: StoredText): boolean {
    if (this.secondName === 'needs-check' || expected !== this.journal?.stamp) return false
    if (this.journal && !isJournal(JSON.parse(this.journal.text)))
      throw new Violation('register', 'the journal has replaced a record of somebody else')
    this.journal = next
    return true
  }
}

const UNKNOWN = {
  kind: 'register-answer',
  outcome: 'unknown',
  reason: 'the connection has ended',
} as const
