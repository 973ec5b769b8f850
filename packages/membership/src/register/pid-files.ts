/**
 * Proves that a process on this host has died. Each process leaves a small PID file, named after its
 * incarnation.
 *
 * Invariant: a live process is never reported dead. Its PID file must exist and be from this boot and PID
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

interface PidFile extends ProcessId {
  /** The boot and PID namespace in which `pid` is valid. */
  readonly space: string
  readonly pid: number
  /** The highest era in which the process has been a member. */
  readonly era: number
  readonly hadClients: boolean
  /** See `Host.mark`. */
  readonly mark?: string | undefined
  /** True once the incarnation has stopped, although its process may go on. */
  readonly hasStopped?: boolean
  /** A write that the store has acknowledged, and the host's uptime when it began. */
  readonly wrote?: { readonly stamp: string; readonly uptime: number }
}

const isName = isText(1_024)
const isPidFile = hasShape<Omit<PidFile, 'wrote'>>(
  {
    node: isName,
    incarnation: isName,
    space: isName,
    pid: isUint(),
    era: isUint(),
    hadClients: isFlag,
  },
  { hasStopped: isFlag, mark: isName },
)

export class PidFiles {
  readonly #host: Host
  /** What the file of this process says. */
  #own: PidFile | undefined
  #hadClients: boolean

  constructor(host: Host, hadClients: boolean) {
    this.#host = host
    this.#hadClients = hadClients
  }

  /** Writes this process's PID file. After a failure, the next request tries it again. */
  note({ node, incarnation }: ProcessId, era: number, wrote?: PidFile['wrote']): void {
    const { pidNamespace: space, pid } = this.#host
    if (space === undefined || !/^\w+$/.test(incarnation)) return
    if (this.#own?.incarnation !== incarnation && !this.#withdraw()) return
    const known = this.#own?.era ?? -1
    if (known >= era && wrote === undefined) return
    const file = {
      node,
      incarnation,
      space,
      pid,
      hadClients: this.#hadClients,
      mark: this.#host.mark?.(),
    }
    this.#write({ ...file, era: Math.max(era, known), ...(wrote && { wrote }) })
  }

  get hadClients(): boolean {
    return this.#hadClients
  }

  /** Returns false while the PID file still claims that there were no clients. */
  noteClient(): boolean {
    this.#hadClients = true
    if (this.#own?.hadClients !== false) return true
    // On a full disk the write fails, but the PID file can still be deleted.
    return this.#write({ ...this.#own, hadClients: true }) || this.#withdraw()
  }

  noteStop({ incarnation }: ProcessId): void {
    if (this.#own?.incarnation === incarnation) this.#write({ ...this.#own, hasStopped: true })
  }

  hasEnded(incarnation: string): boolean {
    const file = this.#fileOf(incarnation)
    return file !== undefined && (file.hasStopped === true || this.#isDead(file))
  }

  /** Reads the PID files, and removes obsolete ones. `named` and `stamp` come from the record, `former` from the last membership. */
  read(named: ReadonlySet<string>, stamp: string | undefined, former: readonly string[]): Nearby {
    const [{ tmp, pidNamespace }, own] = [this.#host, this.#own]
    const isOfCluster = ({ mark, incarnation }: PidFile): boolean =>
      mark === this.#host.mark?.() || named.has(incarnation) || former.includes(incarnation)
    const files = tmp
      .names()
      .flatMap((name) => this.#fileOf(name) ?? [])
      .filter(isOfCluster)
    for (const { incarnation, era } of files)
      if (!named.has(incarnation) && era < (own?.era ?? 0)) tmp.remove(incarnation)
    // Another process or the system may have removed it.
    if (own && !files.some((one) => one.incarnation === own.incarnation)) this.#write(own)
    // Read again: the process may have got its first client between the first read and its death.
    const dead = files
      .filter((file) => named.has(file.incarnation) && this.#isDead(file))
      .flatMap(({ incarnation }) => this.#fileOf(incarnation) ?? [])
    const writer = files.find((one) => one.space === pidNamespace && one.wrote?.stamp === stamp)
    const ageMs = 1_000 * (this.#host.uptime() - (writer?.wrote?.uptime ?? Number.NaN))
    return {
      ...(ageMs >= 0 && { ageMs }),
      dead: dead.map(({ node, incarnation, hadClients }) => ({ node, incarnation, hadClients })),
      era: Math.max(0, ...files.map(({ era }) => era)),
    }
  }

  /** The PID file of a member is kept, to save the next process a wait. That process removes it. */
  close(): void {
    if (this.#own?.era === 0) this.#withdraw()
  }

  #isDead({ space, pid }: PidFile): boolean {
    return space === this.#host.pidNamespace && this.#host.isPidFree(pid)
  }

  #fileOf(name: string): PidFile | undefined {
    const file = parseObject(this.#host.tmp.read(name)) as PidFile
    return isPidFile(file) && file.incarnation === name ? file : undefined
  }

  #write(file: PidFile): boolean {
    if (this.#host.tmp.write(file.incarnation, JSON.stringify(file))) this.#own = file
    return this.#own === file
  }

  #withdraw(): boolean {
    if (this.#own && this.#host.tmp.remove(this.#own.incarnation)) this.#own = undefined
    return this.#own === undefined
  }
}
