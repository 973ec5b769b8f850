/**
 * Proves that a process on this host has died. Each process leaves a small marker file, named after its
 * incarnation.
 *
 * Invariant: a live process is never reported dead. Its marker must exist and be from this boot and PID
 * namespace, and no process may have its PID. Without the namespace check, a live member in another container
 * that shares the directory would look dead, and its work would be taken over during its lease.
 *
 * A PID that is in use proves nothing: the next container often gets the same namespace number and PID.
 */
import { hasShape, isFlag, isText, isUint } from '@holdfast/primitives/internal'
import type { Nearby } from '../model/inputs.ts'
import { parseObject } from '../model/json.ts'
import type { ProcessId } from '../model/view.ts'
import type { Host } from './io.ts'

interface ProcessMarker extends ProcessId {
  /** The boot and PID namespace in which `pid` is valid. */
  readonly space: string
  readonly pid: number
  /** The highest era in which the process has been a member. */
  readonly era: number
  readonly hadClients: boolean
  /** True once the incarnation has stopped, although its process may go on. */
  readonly hasStopped?: boolean
  /** A write that the store has acknowledged, and the host's uptime when it began. */
  readonly wrote?: { readonly stamp: string; readonly uptime: number }
}

const isName = isText(1_024)
const isMarker = hasShape<Omit<ProcessMarker, 'wrote'>>(
  {
    node: isName,
    incarnation: isName,
    space: isName,
    pid: isUint(),
    era: isUint(),
    hadClients: isFlag,
  },
  { hasStopped: isFlag },
)

export class ProcessMarkers {
  readonly #host: Host
  /** What the file of this process says. */
  #own: ProcessMarker | undefined
  #hadClients: boolean

  constructor(host: Host, hadClients: boolean) {
    this.#host = host
    this.#hadClients = hadClients
  }

  /** Writes this process's marker. After a failure, the next request tries it again. */
  note({ node, incarnation }: ProcessId, era: number, wrote?: ProcessMarker['wrote']): void {
    const { pidNamespace: space, pid } = this.#host
    if (space === undefined || !/^\w+$/.test(incarnation)) return
    if (this.#own?.incarnation !== incarnation && !this.#withdraw()) return
    const known = this.#own?.era ?? -1
    if (known >= era && wrote === undefined) return
    const marker = { node, incarnation, space, pid, hadClients: this.#hadClients }
    this.#write({ ...marker, era: Math.max(era, known), ...(wrote && { wrote }) })
  }

  get hadClients(): boolean {
    return this.#hadClients
  }

  /** Returns false while the marker still claims that there were no clients. */
  noteClient(): boolean {
    this.#hadClients = true
    if (this.#own?.hadClients !== false) return true
    // On a full disk the write fails, but the marker can still be deleted.
    return this.#write({ ...this.#own, hadClients: true }) || this.#withdraw()
  }

  noteStop({ incarnation }: ProcessId): void {
    if (this.#own?.incarnation === incarnation) this.#write({ ...this.#own, hasStopped: true })
  }

  hasEnded(incarnation: string): boolean {
    const marker = this.#markerOf(incarnation)
    return marker !== undefined && (marker.hasStopped === true || this.#isDead(marker))
  }

  /** Reads the markers, and removes obsolete ones. The arguments come from the record. */
  read(named: ReadonlySet<string>, stamp: string | undefined): Nearby {
    const [{ tmp, pidNamespace }, own] = [this.#host, this.#own]
    const markers = tmp.names().flatMap((name) => this.#markerOf(name) ?? [])
    for (const { incarnation, era } of markers)
      if (!named.has(incarnation) && era < (own?.era ?? 0)) tmp.remove(incarnation)
    // Another process or the system may have removed it.
    if (own && !markers.some((one) => one.incarnation === own.incarnation)) this.#write(own)
    // Read again: the process may have got its first client between the first read and its death.
    const dead = markers
      .filter((marker) => named.has(marker.incarnation) && this.#isDead(marker))
      .flatMap(({ incarnation }) => this.#markerOf(incarnation) ?? [])
    const writer = markers.find((one) => one.space === pidNamespace && one.wrote?.stamp === stamp)
    const ageMs = 1_000 * (this.#host.uptime() - (writer?.wrote?.uptime ?? Number.NaN))
    return {
      ...(ageMs >= 0 && { ageMs }),
      dead: dead.map(({ node, incarnation, hadClients }) => ({ node, incarnation, hadClients })),
      era: Math.max(0, ...markers.map(({ era }) => era)),
    }
  }

  /** The marker of a member is kept, to save the next process a wait. That process removes it. */
  close(): void {
    if (this.#own?.era === 0) this.#withdraw()
  }

  #isDead({ space, pid }: ProcessMarker): boolean {
    return space === this.#host.pidNamespace && this.#host.isPidFree(pid)
  }

  #markerOf(name: string): ProcessMarker | undefined {
    const marker = parseObject(this.#host.tmp.read(name)) as ProcessMarker
    return isMarker(marker) && marker.incarnation === name ? marker : undefined
  }

  #write(marker: ProcessMarker): boolean {
    if (this.#host.tmp.write(marker.incarnation, JSON.stringify(marker))) this.#own = marker
    return this.#own === marker
  }

  #withdraw(): boolean {
    if (this.#own && this.#host.tmp.remove(this.#own.incarnation)) this.#own = undefined
    return this.#own === undefined
  }
}
