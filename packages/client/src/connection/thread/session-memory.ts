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
import { ByteReader, ByteWriter, createCodec } from '@holdfast/transport/internal'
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
const KINDS = ['record', 'gone', 'held', 'unlocking'] as const

const codec = createCodec({ limits: { stringBytesMax: 2 * NAME_MAX, arrayMax: 2 ** 20 } })
const writer = new ByteWriter()

const versionOf = (owner: number): number => Math.floor(owner / ROUTE)

/** The program's side. `onLog` must tell the thread of the new log before it returns. */
export class ProgramMemory implements Omit<SharedMemory, 'publish' | 'readNews'> {
  /** The thread's lease updates for an earlier version are about a route that the program has left (C2). */
  confirmedVersion = 0
  readonly #words: Int32Array
  readonly #onLog: (log: Uint8Array) => void
  #log: Uint8Array = new Uint8Array()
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
    this.#count(this.#length > 0 && (owner & HALTED) === 0)
  }

  #count(hasLocks: boolean): void {
    if (hasLocks === this.#hasLocks) return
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
    writer.begin()
    writer.oneOf(KINDS, lock?.state === 'unlocking' ? 'unlocking' : (lock && 'held') || 'gone')
    writer.uint(number)
    if (lock !== undefined) {
      const { resource, bits, token, since, rare } = lock
      writer.latin1(resource.space, NAME_MAX)
      writer.latin1(resource.name, NAME_MAX)
      writer.byte(bits)
      writer.millis(Math.max(0, since))
      writer.flags(token !== undefined, rare !== undefined, resource.path !== undefined)
      if (token !== undefined) writer.uint63(token)
      if (rare !== undefined) codec.write(writer, rare)
      if (resource.path !== undefined) codec.write(writer, resource.path)
    }
    this.#append()
  }

  add(record: MirrorRecord): void {
    writer.begin()
    writer.oneOf(KINDS, 'record')
    codec.write(writer, record)
    this.#append()
  }

  #append(): void {
    if (!this.#isClaimed) return
    const end = this.#length + writer.length
    if (end > this.#log.length) this.#resize(Math.max(FIRST_BYTES, 2 * end))
    writer.copyTo(this.#log, this.#length)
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
    const reader = new ByteReader()
    reader.open(copy)
    while (reader.left > 0 && reader.fault === undefined) {
      const kind = reader.oneOf(KINDS)
      if (kind === 'record') into.add(codec.read(reader) as MirrorRecord)
      else into.addLock(reader.uint(), kind === 'gone' ? undefined : readLock(reader, kind))
    }
    return reader.fault === undefined
  }
}

function readLock(reader: ByteReader, state: MirroredLock['state']): MirroredLock {
  const names = { space: reader.latin1(NAME_MAX), name: reader.latin1(NAME_MAX) }
  const [bits, since, has] = [reader.byte(), reader.millis(), reader.flags(3)]
  const token = has & 1 ? reader.uint63() : undefined
  const rare = has & 2 ? (codec.read(reader) as MirroredLock['rare']) : undefined
  const resource = has & 4 ? { ...names, path: codec.read(reader) as string[] } : names
  return { resource, state, bits, since, token, rare }
}
