/**
 * Proves that a process on this host has died. Each process leaves a small marker file, named after its
 * incarnation.
 *
 * Invariant: a live process is never reported dead. Its marker must exist and be from this boot and PID
 * namespace, and no process may have its PID. Without the namespace check, a live member in another container
 * that shares the directory would look dead, and its work would be taken over during its lease. In any doubt,
 * the cluster waits as it does for a process on another host.
 */
import { createHash } from 'node:crypto'
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { hostname, tmpdir, uptime } from 'node:os'
import { join } from 'node:path'
import type { Nearby, ProcessId } from '@holdfast/membership'
import { readSmallFile } from '../internal.ts'

interface Mark extends ProcessId {
  /** The boot and PID namespace in which `pid` is valid. */
  readonly space: string
  readonly pid: number
  /** The highest era in which the process has been a member. */
  readonly era: number
  /** The cluster of which the process is a member. */
  readonly clusterId?: string | undefined
  readonly hadClients: boolean
  readonly wrote?: Write
}

/** A write that the store has acknowledged. */
export interface Write {
  readonly stamp: string
  /** The host's uptime when the write began, in seconds. Unlike the wall clock, it cannot be set. */
  readonly uptime: number
}

const GROUP_AND_OTHERS = 0o077

/**
 * The marker files of one cluster in one store. Calls are synchronous, so a marker is written before the
 * action that depends on it.
 */
export class Marks {
  readonly #top = join(tmpdir(), process.geteuid ? `holdfast-${process.geteuid()}` : 'holdfast')
  readonly #folder: string
  readonly #space = spaceOfIds()
  #own: Mark | undefined
  #hadClients: boolean

  /** `key` names the cluster and its store. */
  constructor(key: string, hadClients: boolean) {
    const hash = createHash('sha256').update(key).digest('hex').slice(0, 32)
    this.#folder = join(this.#top, `${hash}.members`)
    this.#hadClients = hadClients
  }

  /** Writes this process's marker. Never throws. */
  note(
    { node, incarnation }: ProcessId,
    { era, clusterId }: Pick<Mark, 'era' | 'clusterId'>,
    wrote?: Write,
  ): void {
    const [space, own] = [this.#space, this.#own]
    if (space === undefined || !/^\w+$/.test(incarnation)) return
    const isSame = own?.incarnation === incarnation
    if (isSame && own.era >= era && wrote === undefined) return
    try {
      if (!isSame) this.#withdraw()
      const mark = {
        node,
        incarnation,
        clusterId,
        space,
        pid: process.pid,
        hadClients: this.#hadClients,
      }
      this.#write({ ...mark, era: Math.max(era, this.#own?.era ?? 0), ...(wrote && { wrote }) })
    } catch {
      // The next request tries it again.
    }
  }

  /**
   * Call this before granting a session lease to an external client. Returns false while the marker still
   * claims that there were no clients.
   */
  noteClient(): boolean {
    this.#hadClients = true
    const own = this.#own
    if (own?.hadClients === false) quietly(() => this.#write({ ...own, hadClients: true }))
    // On a full disk the write fails, but the marker can still be deleted.
    if (this.#own?.hadClients === false) quietly(() => this.#withdraw())
    return this.#own?.hadClients !== false
  }

  /** Reads the markers, and removes obsolete ones. The arguments come from the record. Never throws. */
  read(named: readonly ProcessId[], stamp?: string, clusterId?: string): Nearby {
    const marks = this.#all()
    const isNamed = (mark: Mark): boolean =>
      named.some(({ incarnation }) => incarnation === mark.incarnation)
    const isDead = (mark: Mark): boolean => mark.space === this.#space && hasEnded(mark.pid)
    const ownEra = this.#own?.era ?? 0
    for (const mark of marks) {
      const isOld = !isNamed(mark) && mark.era < ownEra
      if (isOld && (mark.space !== this.#space || isDead(mark)))
        quietly(() => rmSync(join(this.#folder, mark.incarnation)))
    }
    // The system cleans its temporary directory from time to time.
    if (!marks.some(({ incarnation }) => incarnation === this.#own?.incarnation))
      quietly(() => this.#own && this.#write(this.#own))
    // Read again: the process may have got its first client between the first read of its marker and its
    // death.
    const dead = marks
      .filter((mark) => isNamed(mark) && isDead(mark))
      .flatMap(({ incarnation }) => this.#markOf(incarnation) ?? [])
    const wrote = marks.find(
      (one) => one.space === this.#space && one.wrote?.stamp === stamp,
    )?.wrote
    const ageMs = 1_000 * (uptime() - (wrote?.uptime ?? Number.NaN))
    const hasOtherCluster = marks.some(
      (mark) =>
        (mark.clusterId ?? clusterId) !== clusterId && mark.space === this.#space && !isDead(mark),
    )
    return {
      ...(hasOtherCluster && { hasOtherCluster }),
      ...(ageMs >= 0 && { ageMs }),
      dead: dead.map(({ node, incarnation, hadClients }) => ({ node, incarnation, hadClients })),
      era: Math.max(0, ...marks.map(({ era }) => era)),
    }
  }

  /** A marker that records a write is kept, to save the next process a wait. That process removes it. */
  close(): void {
    const own = this.#own
    if (own?.wrote !== undefined) {
      quietly(() => this.#write({ ...own, clusterId: undefined }))
      return
    }
    quietly(() => this.#withdraw())
    quietly(() => rmdirSync(this.#folder))
  }

  #all(): readonly Mark[] {
    const names = quietly(() => (this.#isPrivate() ? readdirSync(this.#folder) : [])) ?? []
    return names.flatMap((name) => this.#markOf(name) ?? [])
  }

  #markOf(name: string): Mark | undefined {
    const mark: unknown = quietly(() =>
      JSON.parse(String(readSmallFile(join(this.#folder, name), true))),
    )
    return isMark(mark) && mark.incarnation === name ? mark : undefined
  }

  #write(mark: Mark): void {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 })
    if (!this.#isPrivate()) throw new Error(`${this.#top} is not of this user alone`)
    const path = join(this.#folder, mark.incarnation)
    writeFileSync(`${path}.draft`, JSON.stringify(mark), { mode: 0o600 })
    renameSync(`${path}.draft`, path)
    this.#own = mark
  }

  #withdraw(): void {
    if (this.#own !== undefined) rmSync(join(this.#folder, this.#own.incarnation), { force: true })
    this.#own = undefined
  }

  /** Another user may have created the directory first, and could declare a live process dead. */
  #isPrivate(): boolean {
    const found = lstatSync(this.#top)
    const uid = process.geteuid?.()
    const isOwn = uid === undefined || (found.uid === uid && (found.mode & GROUP_AND_OTHERS) === 0)
    return found.isDirectory() && isOwn
  }
}

function isMark(value: unknown): value is Mark {
  const { node, space, pid, era, hadClients } = Object(value) as Partial<Mark>
  const areTexts = typeof node === 'string' && typeof space === 'string'
  return areTexts && [pid, era].every(Number.isSafeInteger) && typeof hadClients === 'boolean'
}

/**
 * Containers share a kernel and may share a directory, but each has its own PIDs. macOS and Windows have a
 * single namespace.
 */
function spaceOfIds(): string | undefined {
  return quietly(() => {
    if (process.platform === 'darwin' || process.platform === 'win32') return hostname()
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
    return `${boot} ${readlinkSync('/proc/self/ns/pid')}`
  })
}

/** PID reuse is safe: it only loses the proof. */
function hasEnded(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH'
  }
}

function quietly<Result>(action: () => Result): Result | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}
