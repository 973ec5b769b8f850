/**
 * Answers the state machine's requests: reads and swaps the record, and adds what this host knows about it and
 * about its members' deaths. One register serves all incarnations of a process. It does no I/O itself (`io.ts`).
 */
import type { NodeName } from '@holdfast/primitives'
import { isVacant } from '../by-store/bootstrap.ts'
import type { Nearby, RegisterAnswer } from '../model/inputs.ts'
import { isDeath, isJournal, type JournalEntry, type JournalScope } from '../model/journal.ts'
import { parseObject, toAsciiJson } from '../model/json.ts'
import type { RegisterRequest } from '../model/outputs.ts'
import { type SharedRecord, sharedRecordRefusal, versionOf } from '../model/shared-record.ts'
import type { TableOperation } from '../model/table.ts'
import type { ProcessId, View } from '../model/view.ts'
import { FormerMembership } from './former-membership.ts'
import { call, type Host, type Steps, type StoredText } from './io.ts'
import { isRolledBack } from './last-seen.ts'
import { PidFiles } from './pid-files.ts'
import { PodSockets } from './pod-sockets.ts'
import { entriesIn, evictedIn, PublicKeys } from './public-keys.ts'
import { StoredJournal } from './stored-journal.ts'
import { StoredTable } from './stored-table.ts'
import { TimelineGuard } from './timeline-guard.ts'

/** How many of its ended incarnations a process remembers. */
const ENDED_MAX = 8

type Found = Omit<Extract<RegisterAnswer, { readonly outcome: 'found' }>, 'kind' | 'request'>

/** What the register adds to a record for the authentication of peers. */
interface Credentials {
  readonly keys?: unknown
  readonly evicted?: unknown
}

/** The decisions behind `openRegister` of `@holdfast/store`, whose `HostRegister` documents the methods. */
export class RegisterCore {
  readonly #cluster: string
  readonly #host: Host
  readonly #keys: PublicKeys
  readonly #pidFiles: PidFiles
  readonly #pod: PodSockets
  readonly #former: FormerMembership
  readonly #journal: StoredJournal
  readonly #table: StoredTable
  readonly #guard: TimelineGuard
  /** The sequence number of the record that was last found or written. */
  #serial = 0
  /** The stamp of a journal in the record's place: a cluster named `x.journal` has priority over the journal of `x`. */
  #journalStamp: string | undefined
  #ended: readonly ProcessId[] = []
  /** As of the latest request. An earlier one may end after it. */
  #isMember = false
  #isOnLoopback = false
  /** The view of this member, or else that of the last record. */
  #view: View | undefined
  #lacksKeys = false
  #refusal: RegisterAnswer['refusal']

  constructor(cluster: string, host: Host, hadClients: boolean) {
    this.#cluster = cluster
    this.#host = host
    this.#keys = new PublicKeys(cluster, host)
    this.#pidFiles = new PidFiles(host, hadClients)
    this.#pod = new PodSockets(host)
    this.#former = new FormerMembership(host)
    this.#journal = new StoredJournal(cluster, host.newStamp)
    this.#table = new StoredTable(cluster, host.tableSupport.hasRows)
    this.#guard = new TimelineGuard(host.digest)
  }

  get isMember(): boolean {
    return this.#isMember
  }

  /** True for a member whose last record lacked some member's key, as after a join by the peer token. */
  get lacksKeys(): boolean {
    return this.#isMember && this.#lacksKeys
  }

  hasKey(key: string): boolean {
    return this.#keys.has(key)
  }

  keyAt(node: NodeName, address: string): string | undefined {
    return this.#keys.keyAt(this.#view, node, address)
  }

  /** The next answer passes it on. */
  noteRefusal(refusal: NonNullable<RegisterAnswer['refusal']>): void {
    if (this.#refusal !== 'unlisted') this.#refusal = refusal
  }

  exchangeKeys(): Steps<void> {
    return this.#keys.exchange(() => this.#readCredentials())
  }

  noteClient(): boolean {
    return this.#pidFiles.noteClient()
  }

  hadClients(): boolean {
    return this.#pidFiles.hadClients
  }

  noteLoopback(): void {
    this.#isOnLoopback = true
  }

  noteEnd({ node, incarnation }: ProcessId): void {
    const earlier = this.#ended.filter((one) => one.incarnation !== incarnation)
    this.#ended = [{ node, incarnation }, ...earlier].slice(0, ENDED_MAX)
    this.#pidFiles.noteStop({ node, incarnation })
  }

  deaths(): JournalScope & { readonly dead: readonly ProcessId[] } {
    const serial = Math.max(this.#serial, this.#former.lastAdmission())
    return { place: this.#host.place(), serial, dead: this.#ended }
  }

  /** Notes the request at once, even if the store is unavailable. The steps answer it. */
  answer(request: RegisterRequest): Steps<RegisterAnswer> {
    const { by, seat, known, swap, table } = request
    if (table !== undefined) return this.#executeOnTable(request, table)
    this.#isMember = seat !== undefined
    this.#view = known?.view ?? this.#view
    if (known !== undefined) this.#former.note(known, swap?.next)
    this.#keys.notePlaces(known?.view.members ?? [])
    if (by !== undefined) {
      this.#pidFiles.note(by, seat?.era ?? 0)
      this.#pod.hold(by.incarnation)
      this.#keys.noteSelf(by)
    }
    return this.#execute(request, this.#host.uptime())
  }

  *read(): Steps<Found> {
    const stored = yield* call('read', this.#cluster)
    // After the read, so that a record of the new timeline is never labelled with the old one.
    const timeline = yield* call('timeline')
    const found = this.#decode(stored)
    return { ...found, ...this.#guard.note(timeline, validRecord(found.record)) }
  }

  close(): void {
    this.#pidFiles.close()
    this.#former.close()
    this.#pod.close()
  }

  *#execute(request: RegisterRequest, began: number): Steps<RegisterAnswer> {
    const { by, journal, withinMs, usualMs = withinMs } = request
    const written = yield* this.#swap(request)
    const found = written === undefined ? yield* this.read() : undefined
    const head = { kind: 'register-answer', request: request.request } as const
    const answer: RegisterAnswer = { ...head, ...(found ?? { outcome: 'swapped' }) }
    if (by === undefined) return answer
    const record = written ?? validRecord(found?.record)
    const { era, serial } = versionOf(record)
    this.#serial = serial
    if (written !== undefined) {
      this.#pidFiles.note(
        by,
        era,
        this.#isOnLoopback ? undefined : { stamp: written.stamp, uptime: began },
      )
      this.#former.note({ view: written.view, serial })
    }
    // A slow journal must not make the request time out.
    const journalMs = (usualMs - 1_000 * (this.#host.uptime() - began)) / 3
    const entries =
      record && journal && journalMs > 0
        ? yield* call('within', journalMs, this.#exchange(journal, record))
        : undefined
    const nearby = yield* this.#nearby(request, record, found)
    const refusal = this.#refusal
    this.#refusal = undefined
    return {
      ...answer,
      ...(refusal && { refusal }),
      ...(entries && { journal: entries }),
      nearby,
      tableSupport: this.#host.tableSupport,
    }
  }

  *#executeOnTable(
    { request, timeline }: RegisterRequest,
    operation: TableOperation,
  ): Steps<RegisterAnswer> {
    const head = { kind: 'register-answer', request } as const
    if (operation.kind === 'read')
      return { ...head, outcome: 'found', record: yield* this.#table.read(operation) }
    const onTimeline = this.#guard.conditionFor(timeline)
    const isWritten = onTimeline !== undefined && (yield* this.#table.swap(operation, onTimeline))
    return isWritten
      ? { ...head, outcome: 'swapped' }
      : { ...head, outcome: 'found', record: undefined }
  }

  #exchange(
    entries: readonly JournalEntry[],
    record: SharedRecord,
  ): Steps<readonly JournalEntry[]> {
    const sharesDeaths = this.#former.isContinuedBy(record)
    const shared = entries.filter(({ event }) => sharesDeaths || !isDeath(event))
    return this.#journal.exchange(shared, { place: this.#host.place(), serial: this.#serial })
  }

  /** Returns the record if the store has acknowledged it. */
  *#swap({ swap, timeline }: RegisterRequest): Steps<SharedRecord | undefined> {
    const condition = this.#guard.conditionFor(timeline)
    if (swap === undefined || condition === undefined) return undefined
    const { stamp, ...content } = swap.next
    const credentials = this.#credentialsFor(content.view)
    const evicted = content.active < content.view.epoch ? this.#keys.evictedOf(content.view) : []
    const beside = { ...credentials, ...(evicted.length > 0 && { evicted }) }
    const text = toAsciiJson({ ...content, ...beside, place: this.#host.place() })
    const expected = swap.expected ?? this.#journalStamp
    if (!(yield* call('swap', this.#cluster, expected, { stamp, text, ...condition })))
      return undefined
    this.#noteCredentials(content.view, credentials)
    return swap.next
  }

  #credentialsFor(view: View): Credentials & { readonly format?: 3 } {
    return isVacant(view) ? {} : { format: 3, keys: this.#keys.of(view.members) }
  }

  #noteCredentials(view: View, credentials: Credentials): void {
    this.#keys.note(credentials)
    this.#keys.notePlaces([...evictedIn(credentials), ...view.members])
    this.#lacksKeys = entriesIn(credentials).length < view.members.length
    if (!this.#isMember) this.#view = view
  }

  *#readCredentials(): Steps<Credentials | undefined> {
    const stored = yield* call('read', this.#cluster)
    const content = parseObject(stored?.text)
    const record = validRecord({ ...content, stamp: stored?.stamp })
    if (record !== undefined) this.#noteCredentials(record.view, content)
    return record && content
  }

  /** Invalid JSON yields an empty record, which the state machine refuses. */
  #decode(stored: StoredText | undefined): Found {
    const parsed: Credentials & { readonly place?: unknown; readonly secret?: unknown } =
      parseObject(stored?.text)
    // A record from before 0.5.0 has a secret, which must go no further.
    const { secret: _, keys, evicted, place = this.#host.place(), ...content } = parsed
    this.#journalStamp = isJournal(parsed) ? stored?.stamp : undefined
    if (stored === undefined || this.#journalStamp !== undefined)
      return { outcome: 'found', record: undefined }
    const record = { ...content, stamp: stored.stamp }
    const view = validRecord(record)?.view
    if (view !== undefined) this.#noteCredentials(view, { keys, evicted })
    return { outcome: 'found', record, ...(place !== this.#host.place() && { isForeign: true }) }
  }

  *#nearby(
    request: RegisterRequest,
    record: SharedRecord | undefined,
    found: Found | undefined,
  ): Steps<Nearby> {
    const seen = this.#pod.see(request, record, () => this.#former.versionInPod())
    const watchedMs = seen.watch && seen.watch.until - seen.watch.since
    const { members = [], ghosts = [] } = record?.view ?? {}
    const named = [...members, ...ghosts]
    const incarnations = new Set(named.map((one) => one.incarnation))
    const isOutside = request.seat === undefined && found !== undefined
    const former = this.#former.incarnations()
    const refusing =
      isOutside || request.journal !== undefined
        ? yield* this.#pod.deadAmong([...incarnations, ...former])
        : []
    const gone = new Set([...refusing, ...this.#ended.map((one) => one.incarnation)])
    const hasEnded = (one: string): boolean => gone.has(one) || this.#pidFiles.hasEnded(one)
    const nearby = this.#pidFiles.read(incarnations, record?.stamp, former)
    // Only a PID file shows that no session lease is left: a program may outlive its node.
    const others = named
      .filter((one) => gone.has(one.incarnation))
      .filter((one) => !nearby.dead.some(({ incarnation }) => incarnation === one.incarnation))
      .map(({ node, incarnation }) => ({ node, incarnation, hadClients: true }))
    return {
      ...nearby,
      ...(isOutside && this.#former.judge(record, found.timeline, hasEnded, 2 * request.withinMs)),
      ...(isOutside && isRolledBack(seen, record) && { lacksWrites: true }),
      dead: [...nearby.dead, ...others],
      ...(watchedMs ? { watchedMs } : {}),
      ...(this.#isOnLoopback && { ageMs: 0 }),
    }
  }
}

function validRecord(value: unknown): SharedRecord | undefined {
  return sharedRecordRefusal(value) === undefined ? (value as SharedRecord | undefined) : undefined
}
