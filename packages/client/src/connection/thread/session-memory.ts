/**
 * The memory that a session shares with the keepalive thread: who has the session, and the log of its ledger.
 *
 * Invariant: only the program writes the log, and only while it has claimed the session. The thread reads it only after
 * it has taken the session over. One word decides between the two, so neither ever waits.
 */
import type {
  MirroredLock,
  MirrorLog,
  MirrorRecord,
  SharedMemory,
} from '@holdfast/session/internal'
import { createCodec } from '@holdfast/transport/internal'
import { HAS_LOCKS, LENGTH, OWNER } from './thread-messages.ts'

/** The flags of `OWNER`. Its higher bits count attaches and confirms. */
const CLAIMED = 1
const TAKEN = 2
const HALTED = 4
const ROUTE = 8

const FIRST_BYTES = 1_024
/** A larger log is given back when the ledger is empty. */
const KEPT_BYTES_MAX = 65_536
const NAME_MAX = 4_096

/** The first byte of an entry. A record is MessagePack, and so is the `Rest` behind a lock's names. */
const [RECORD, ANSWERED, GONE, HELD, UNLOCKING, HAS_REST] = [0, 1, 2, 3, 4, 8]
/** The offsets in the entry of a lock, which is written for each grant. `GONE` and `ANSWERED` have only the number. */
const AT = { number: 1, bits: 9, since: 10, token: 18, spaceLength: 26, nameLength: 28, names: 30 }
const NO_TOKEN = -1n
/** The length before MessagePack. */
const LENGTH_BYTES = 4

interface Rest {
  readonly rare?: MirroredLock['rare']
  readonly path?: MirroredLock['resource']['path']
}

const codec = createCodec({ limits: { stringBytesMax: 2 * NAME_MAX, arrayMax: 2 ** 20 } })

let lastRest: { readonly rare: Rest['rare']; readonly bytes: Uint8Array } | undefined

/** Locks with the same label share their `rare`, which the ledger replaces but never changes. */
function bytesOfRest(rest: Rest): Uint8Array {
  if (rest.path !== undefined) return codec.encode(rest)
  if (lastRest === undefined || lastRest.rare !== rest.rare)
    lastRest = { rare: rest.rare, bytes: codec.encode(rest) }
  return lastRest.bytes
}

const versionOf = (owner: number): number => Math.floor(owner / ROUTE)

/** The program's side. `onLog` must tell the thread of the new log before it returns. */
export class ProgramMemory implements Omit<SharedMemory, 'publish' | 'readNews'> {
  /** The thread's lease updates for an earlier version are about a route that the program has left (C2). */
  confirmedVersion = 0
  readonly #words: Int32Array
  readonly #onLog: (log: Uint8Array) => void
  #log: Uint8Array = new Uint8Array()
  #view: DataView = new DataView(this.#log.buffer)
  #length = 0
  #isClaimed = false
  #hasLocks = false

  constructor(words: Int32Array, route: number, onLog: (log: Uint8Array) => void) {
    this.#words = words
    this.#onLog = onLog
    Atomics.store(words, OWNER, route * ROUTE)
  }

  get version(): number {
    return versionOf(Atomics.load(this.#words, OWNER))
  }

  claim(): boolean {
    this.#isClaimed = (Atomics.or(this.#words, OWNER, CLAIMED) & TAKEN) === 0
    return this.#isClaimed
  }

  release(): void {
    this.#isClaimed = false
    this.#words[LENGTH] = this.#length
    const owner = Atomics.and(this.#words, OWNER, ~CLAIMED)
    const hasLocks = this.#length > 0 && (owner & HALTED) === 0
    if (hasLocks !== this.#hasLocks) this.#count(hasLocks)
  }

  #count(hasLocks: boolean): void {
    this.#hasLocks = hasLocks
    Atomics.store(this.#words, HAS_LOCKS, Number(hasLocks))
  }

  nextRoute(): number {
    return versionOf(Atomics.add(this.#words, OWNER, ROUTE)) + 1
  }

  confirm(route: number): boolean {
    const owner = Atomics.load(this.#words, OWNER)
    const next = (route + 1) * ROUTE + CLAIMED
    if (versionOf(owner) !== route) return false
    if (Atomics.compareExchange(this.#words, OWNER, owner, next) !== owner) return false
    this.#isClaimed = true
    this.confirmedVersion = route + 1
    return true
  }

  halt(): void {
    Atomics.or(this.#words, OWNER, HALTED)
    this.#count(false)
  }

  addLock(number: number, lock: MirroredLock | undefined): void {
    if (!this.#isClaimed) return
    const at = this.#length
    if (lock === undefined) {
      this.#addNumber(GONE, number)
      return
    }
    const { state, resource, bits, token, since, rare } = lock
    const { space, name, path } = resource
    const hasRest = rare !== undefined || path !== undefined
    this.#take(AT.names + space.length + name.length)
    const view = this.#view
    const log = this.#log
    log[at] = (state === 'unlocking' ? UNLOCKING : HELD) + (hasRest ? HAS_REST : 0)
    view.setFloat64(at + AT.number, number, true)
    log[at + AT.bits] = bits
    view.setFloat64(at + AT.since, since, true)
    view.setBigInt64(at + AT.token, token ?? NO_TOKEN, true)
    view.setUint16(at + AT.spaceLength, space.length, true)
    view.setUint16(at + AT.nameLength, name.length, true)
    let to = at + AT.names
    for (let from = 0; from < space.length; from += 1, to += 1) log[to] = space.charCodeAt(from)
    for (let from = 0; from < name.length; from += 1, to += 1) log[to] = name.charCodeAt(from)
    if (hasRest) this.#addBytes(bytesOfRest({ rare, path }))
  }

  add(record: MirrorRecord): void {
    if (!this.#isClaimed) return
    if (record.kind === 'answered') {
      this.#addNumber(ANSWERED, record.call)
      return
    }
    this.#take(1)
    this.#log[this.#length - 1] = RECORD
    this.#addBytes(codec.encode(record))
  }

  #addNumber(kind: number, number: number): void {
    const at = this.#length
    this.#take(AT.bits)
    this.#log[at] = kind
    this.#view.setFloat64(at + AT.number, number, true)
  }

  #addBytes(bytes: Uint8Array): void {
    const at = this.#length
    this.#take(LENGTH_BYTES + bytes.length)
    this.#view.setUint32(at, bytes.length, true)
    this.#log.set(bytes, at + LENGTH_BYTES)
  }

  /** Makes the log so much longer. */
  #take(bytes: number): void {
    const end = this.#length + bytes
    if (end > this.#log.length) this.#resize(Math.max(FIRST_BYTES, 2 * end))
    this.#length = end
  }

  clear(): void {
    if (!this.#isClaimed) return
    this.#length = 0
    if (this.#log.length > KEPT_BYTES_MAX) this.#resize(KEPT_BYTES_MAX)
  }

  #resize(bytes: number): void {
    const log = new Uint8Array(new SharedArrayBuffer(bytes))
    log.set(this.#log.subarray(0, this.#length))
    this.#log = log
    this.#view = new DataView(log.buffer)
    this.#onLog(log)
  }
}

/** The thread's side. */
export class ThreadMemory {
  readonly #words: Int32Array

  constructor(words: Int32Array) {
    this.#words = words
  }

  get isTaken(): boolean {
    return (Atomics.load(this.#words, OWNER) & TAKEN) !== 0
  }

  /** False while the program has claimed the session, and if it has attached or confirmed since that version. */
  takeOver(version: number): boolean {
    const owner = version * ROUTE
    return Atomics.compareExchange(this.#words, OWNER, owner, owner + TAKEN) === owner
  }

  /** 0, which each node refuses, once the program has the session again. */
  nextRoute(): number {
    for (;;) {
      const owner = Atomics.load(this.#words, OWNER)
      if ((owner & TAKEN) === 0) return 0
      if (Atomics.compareExchange(this.#words, OWNER, owner, owner + ROUTE) === owner)
        return versionOf(owner) + 1
    }
  }

  confirm(route: number): boolean {
    const owner = Atomics.load(this.#words, OWNER)
    return versionOf(owner) === route && (owner & (TAKEN | HALTED)) === TAKEN
  }

  /** Call this after `takeOver`, with the newest log. False if the program has taken the session back meanwhile. */
  read(log: Uint8Array, into: MirrorLog): boolean {
    const copy = Buffer.from(log.subarray(0, Atomics.load(this.#words, LENGTH)))
    if (!this.isTaken) return false
    let at = 0
    while (at < copy.length) at = readEntry(copy, at, into)
    return at === copy.length
  }
}

/** Returns where the entry ends, or `Infinity` if the codec refuses it. */
function readEntry(log: Buffer, at: number, into: MirrorLog): number {
  const kind = log.readUint8(at)
  if (kind === RECORD) {
    const [record, end] = readValue<MirrorRecord>(log, at + 1)
    if (record !== undefined) into.add(record)
    return end
  }
  const number = log.readDoubleLE(at + AT.number)
  if (kind === GONE) into.addLock(number, undefined)
  if (kind === ANSWERED) into.add({ kind: 'answered', call: number })
  if (kind === GONE || kind === ANSWERED) return at + AT.bits
  const nameAt = at + AT.names + log.readUint16LE(at + AT.spaceLength)
  const restAt = nameAt + log.readUint16LE(at + AT.nameLength)
  const space = log.toString('latin1', at + AT.names, nameAt)
  const name = log.toString('latin1', nameAt, restAt)
  const [rest, end] = kind & HAS_REST ? readValue<Rest>(log, restAt) : [undefined, restAt]
  const { rare, path } = rest ?? {}
  const token = log.readBigInt64LE(at + AT.token)
  into.addLock(number, {
    resource: path === undefined ? { space, name } : { space, name, path },
    state: kind % HAS_REST === UNLOCKING ? 'unlocking' : 'held',
    bits: log.readUint8(at + AT.bits),
    since: log.readDoubleLE(at + AT.since),
    token: token === NO_TOKEN ? undefined : token,
    rare,
  })
  return end
}

function readValue<Value>(log: Buffer, at: number): readonly [Value | undefined, end: number] {
  const end = at + LENGTH_BYTES + log.readUint32LE(at)
  const decoded = codec.decode(log.subarray(at + LENGTH_BYTES, end))
  return decoded.ok ? [decoded.value as Value, end] : [undefined, Infinity]
}
