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
import { ignoringErrors, isPrivate } from './marker-files.ts'

interface ProcessMarker extends ProcessId {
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

/**
 * The marker files of one cluster in one store. Calls are synchronous, so a marker is written before the
 * action that depends on it.
 */
export class ProcessMarkers {
  readonly #top = join(tmpdir(), process.geteuid ? `holdfast-${process.geteuid()}` : 'holdfast')
  readonly #directory: string
  readonly #space = pidNamespace()
  #own: ProcessMarker | undefined
  #hadClients: boolean

  /** `key` names the cluster and its store. */
  constructor(key: string, hadClients: boolean) {
    const hash = createHash('sha256').update(key).digest('hex').slice(0, 32)
    this.#directory = join(this.#top, `${hash}.members`)
    this.#hadClients = hadClients
  }

  /** Writes this process's marker. Never throws. */
  note(
    { node, incarnation }: ProcessId,
    { era, clusterId }: Pick<ProcessMarker, 'era' | 'clusterId'>,
    wrote?: Write,
  ): void {
    const [space, own] = [this.#space, this.#own]
    if (space === undefined || !/^\w+$/.test(incarnation)) return
    const isSame = own?.incarnation === incarnation
    if (isSame && own.era >= era && wrote === undefined) return
    try {
      if (!isSame) this.#withdraw()
      const marker = {
        node,
        incarnation,
        clusterId,
        space,
        pid: process.pid,
        hadClients: this.#hadClients,
      }
      this.#write({ ...marker, era: Math.max(era, this.#own?.era ?? 0), ...(wrote && { wrote }) })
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
    if (own?.hadClients === false) ignoringErrors(() => this.#write({ ...own, hadClients: true }))
    // On a full disk the write fails, but the marker can still be deleted.
    if (this.#own?.hadClients === false) ignoringErrors(() => this.#withdraw())
    return this.#own?.hadClients !== false
  }

  /** Reads the markers, and removes obsolete ones. The arguments come from the record. Never throws. */
  read(named: readonly ProcessId[], stamp?: string, clusterId?: string): Nearby {
    const markers = this.#all()
    const isNamed = (marker: ProcessMarker): boolean =>
      named.some(({ incarnation }) => incarnation === marker.incarnation)
    const isDead = (marker: ProcessMarker): boolean =>
      marker.space === this.#space && hasEnded(marker.pid)
    const ownEra = this.#own?.era ?? 0
    for (const marker of markers) {
      const isOld = !isNamed(marker) && marker.era < ownEra
      if (isOld && (marker.space !== this.#space || isDead(marker)))
        ignoringErrors(() => rmSync(join(this.#directory, marker.incarnation)))
    }
    // The system cleans its temporary directory from time to time.
    if (!markers.some(({ incarnation }) => incarnation === this.#own?.incarnation))
      ignoringErrors(() => this.#own && this.#write(this.#own))
    // Read again: the process may have got its first client between the first read of its marker and its
    // death.
    const dead = markers
      .filter((marker) => isNamed(marker) && isDead(marker))
      .flatMap(({ incarnation }) => this.#markerOf(incarnation) ?? [])
    const wrote = markers.find(
      (one) => one.space === this.#space && one.wrote?.stamp === stamp,
    )?.wrote
    const ageMs = 1_000 * (uptime() - (wrote?.uptime ?? Number.NaN))
    const hasOtherCluster = markers.some(
      (marker) =>
        (marker.clusterId ?? clusterId) !== clusterId &&
        marker.space === this.#space &&
        !isDead(marker),
    )
    return {
      ...(hasOtherCluster && { hasOtherCluster }),
      ...(ageMs >= 0 && { ageMs }),
      dead: dead.map(({ node, incarnation, hadClients }) => ({ node, incarnation, hadClients })),
      era: Math.max(0, ...markers.map(({ era }) => era)),
    }
  }

  /** A marker that records a write is kept, to save the next process a wait. That process removes it. */
  close(): void {
    const own = this.#own
    if (own?.wrote !== undefined) {
      ignoringErrors(() => this.#write({ ...own, clusterId: undefined }))
      return
    }
    ignoringErrors(() => this.#withdraw())
    ignoringErrors(() => rmdirSync(this.#directory))
  }

  #all(): readonly ProcessMarker[] {
    const names =
      ignoringErrors(() => (isPrivate(this.#top) ? readdirSync(this.#directory) : [])) ?? []
    return names.flatMap((name) => this.#markerOf(name) ?? [])
  }

  #markerOf(name: string): ProcessMarker | undefined {
    const marker: unknown = ignoringErrors(() =>
      JSON.parse(String(readSmallFile(join(this.#directory, name), true))),
    )
    return isMarker(marker) && marker.incarnation === name ? marker : undefined
  }

  #write(marker: ProcessMarker): void {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
    if (!isPrivate(this.#top)) throw new Error(`${this.#top} is not of this user alone`)
    const path = join(this.#directory, marker.incarnation)
    writeFileSync(`${path}.draft`, JSON.stringify(marker), { mode: 0o600 })
    renameSync(`${path}.draft`, path)
    this.#own = marker
  }

  #withdraw(): void {
    if (this.#own !== undefined)
      rmSync(join(this.#directory, this.#own.incarnation), { force: true })
    this.#own = undefined
  }
}

function isMarker(value: unknown): value is ProcessMarker {
  const { node, space, pid, era, hadClients } = Object(value) as Partial<ProcessMarker>
  const areStrings = typeof node === 'string' && typeof space === 'string'
  return areStrings && [pid, era].every(Number.isSafeInteger) && typeof hadClients === 'boolean'
}

/**
 * Containers share a kernel and may share a directory, but each has its own PIDs. macOS and Windows have a
 * single namespace.
 */
function pidNamespace(): string | undefined {
  return ignoringErrors(() => {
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
