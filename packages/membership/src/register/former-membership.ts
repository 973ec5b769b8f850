/**
 * Remembers the last membership of this process, its pod and its machine, which a restart makes the state
 * machine forget.
 *
 * Invariant: a former member starts no cluster while its old one may still grant. The members stop within their
 * outage time after their last write, so the process waits until its host has seen no write for so long.
 *
 * Only a record that *continues* the membership, with all writes that the member knew of, can end the wait sooner:
 * if it shows that the cluster is over, or all its members are provably dead. It may still be a backup. But then
 * one of those members has admitted the others in a lost write, and its host keeps the proof of death to itself.
 *
 * Violation: `a` and `b` cannot log in to the store, and the record is deleted. `c` cannot write it back alone,
 * so it steps down and restarts. It finds no record, and bootstraps a cluster beside `a` and `b`.
 */

import type { Millis } from '@holdfast/primitives'
import { hasShape, isListOf, isNodeName, isUint } from '@holdfast/primitives/internal'
import { outageOf, outwaitMs } from '../by-store/outage.ts'
import { storeParametersOf } from '../by-store/store-state.ts'
import { isId } from '../model/check-view.ts'
import type { Nearby } from '../model/inputs.ts'
import { parseObject } from '../model/json.ts'
import type { RegisterRequest } from '../model/outputs.ts'
import {
  precedes,
  type RecordVersion,
  type SharedRecord,
  versionOf,
} from '../model/shared-record.ts'
import { outlastMs } from '../model/timing.ts'
import { isMember, type ProcessId, uniqueProcesses, type View } from '../model/view.ts'
import { type Directory, fileOf, type Host } from './io.ts'
import { RecordWatch } from './record-watch.ts'

/** The latest write that a member knew to be acknowledged, and who may act after it. */
interface Membership extends RecordVersion {
  readonly processes: readonly ProcessId[]
  /** How long they and their clients may act after a write. */
  readonly waitMs: Millis
  /** The sequence number of the last write with which it tried to admit a node. It may never learn the outcome. */
  readonly admission: number
}

const isMembership = hasShape<Membership>(
  {
    clusterId: isId,
    era: isUint(),
    serial: isUint(),
    processes: isListOf(hasShape<ProcessId>({ node: isNodeName, incarnation: isId }, {}), 65_536),
    waitMs: isUint(),
    admission: isUint(),
  },
  {},
)

export class FormerMembership {
  readonly #host: Host
  readonly #directories: readonly Directory[]
  readonly #watch: RecordWatch
  readonly #watchName = (): string => fileOf(this.#host, 'wait.1')
  #own: Membership | undefined

  constructor(host: Host) {
    this.#host = host
    this.#directories = [host.tmp, host.pod]
    this.#watch = new RecordWatch(this.#directories, this.#watchName)
  }

  /** `written`: a record that this member is about to write. It may die before it learns the outcome. */
  note({ view, serial }: NonNullable<RegisterRequest['known']>, written?: SharedRecord): void {
    const proposed = written?.view ?? view
    const admits = proposed.members.some((one) => !isMember(view, one))
    const admission = admits ? versionOf(written).serial : 0
    const version = { clusterId: view.clusterId, era: view.founded + view.epoch, serial, admission }
    const next = merge({ ...version, ...actorsOf(view) }, { ...version, ...actorsOf(proposed) })
    const hasJoined = this.#own?.clusterId !== next.clusterId
    const over = (last: Membership | undefined): Membership =>
      // A new cluster replaces the last, even if a wrong wall clock has given it a lower era.
      last === undefined || (hasJoined && last.clusterId !== next.clusterId)
        ? next
        : merge(last, next)
    this.#own = over(this.#own)
    for (const directory of this.#directories) {
      const last = this.#read(directory)
      const text = JSON.stringify(over(last))
      if (text !== JSON.stringify(last)) directory.write(this.#name(), text)
      if (hasJoined) directory.remove(this.#watchName())
    }
  }

  /** Those whose proof of death `judge` may need. */
  incarnations(): readonly string[] {
    return this.#ofHost().flatMap(({ processes }) => processes.map((one) => one.incarnation))
  }

  /** The last write that a member in this pod knew of. */
  versionInPod(): RecordVersion | undefined {
    return this.#read(this.#host.pod)
  }

  /** False if members of this record that died here may have successors. */
  isContinuedBy(record: SharedRecord): boolean {
    return [...this.#ofHost(), ...(this.#own ? [this.#own] : [])].every((one) =>
      continues(record, one),
    )
  }

  /** The death of this process says nothing about a record with a lower sequence number. */
  lastAdmission(): number {
    return this.#own?.admission ?? 0
  }

  /** Call this with each record that a non-member finds. `gapMs`: the longest time between two reads. */
  judge(
    record: SharedRecord | undefined,
    timeline: string | undefined,
    hasEnded: (incarnation: string) => boolean,
    gapMs: Millis,
  ): Pick<Nearby, 'formerCluster' | 'formerWatch' | 'lacksWrites'> {
    const mayLive = ({ incarnation }: ProcessId): boolean => !hasEnded(incarnation)
    // Only a member writes the next view. So a cluster is over if all its members have ended on this host.
    const notes = this.#ofHost()
      .filter(({ processes }) => processes.some(mayLive))
      .concat(this.#own ?? [])
    if (notes.length === 0) return {}
    const serial = Math.max(...notes.map((one) => one.serial))
    const key = [record?.stamp, timeline, serial, this.#host.clockId].join()
    const watch = this.#watch.see(key, this.#host.now(), gapMs)
    const awaited = notes.filter((one) => !continues(record, one))
    if (record !== undefined && awaited.length === 0)
      return notes.some((one) => mayHaveGoneOn(record, one)) ? { formerWatch: watch } : {}
    const waitMs = Math.max(...awaited.map((one) => one.waitMs))
    const lacksWrites = awaited.some((one) => lacksWritesOf(record, one))
    const survivors = awaited.flatMap(({ processes }) => processes.filter(mayLive))
    const isOther = awaited.some((one) => one.clusterId !== record?.view.clusterId)
    const { watchedMs: waitedMs, knownMs } = watch
    return {
      formerCluster: { waitMs, waitedMs, knownMs, survivors, isOther },
      ...(lacksWrites && { lacksWrites }),
    }
  }

  /** Leaves no file behind for a cluster that all have left. */
  close(): void {
    for (const directory of this.#directories)
      if (this.#read(directory)?.processes.length === 0)
        for (const name of [this.#name(), this.#watchName()]) directory.remove(name)
  }

  #ofHost(): readonly Membership[] {
    return this.#directories.flatMap((directory) => this.#read(directory) ?? [])
  }

  /** The number is that of the format. Stores with one description may be at different places. */
  #name(): string {
    return `membership.1.${this.#host.digest(this.#host.place())}.json`
  }

  #read(directory: Directory): Membership | undefined {
    const value = parseObject(directory.read(this.#name()))
    return isMembership(value) ? (value as Membership) : undefined
  }
}

function actorsOf(view: View): Pick<Membership, 'processes' | 'waitMs'> {
  const { outageMs, longestMs } = storeParametersOf(view)
  const all = [...view.members, ...(longestMs > 0 ? view.ghosts : [])]
  // A lost view may have had more members, so `aloneMs` does not count.
  const clientsMs = Math.max(outlastMs(view.timing), outlastMs(view.former ?? view.timing))
  const actsMs = Math.max(outageOf(view), outageMs, longestMs) + clientsMs
  const waitMs = Math.ceil(outwaitMs(view, actsMs))
  return { processes: uniqueProcesses(all), waitMs }
}

/** Several members of a host share a file, and one may lag. */
function merge(a: Membership, b: Membership): Membership {
  const newer = precedes(a, b) ? b : a
  if (a.clusterId !== b.clusterId) return newer
  const admission = Math.max(a.admission, b.admission)
  if (a.era !== b.era) return { ...newer, admission }
  const processes = uniqueProcesses([...a.processes, ...b.processes])
  return { ...newer, admission, processes, waitMs: Math.max(a.waitMs, b.waitMs) }
}

/** False if the cluster is over, or only the noted member could have written its next view. */
function mayHaveGoneOn(record: SharedRecord, known: Membership): boolean {
  const { clusterId, era } = versionOf(record)
  const ownMembers = era === known.era ? 1 : 0
  return clusterId === known.clusterId && record.view.members.length > ownMembers
}

function continues(record: SharedRecord | undefined, known: Membership): boolean {
  return [versionOf(record), ...(record?.predecessors ?? [])].some(
    (one) =>
      one.clusterId === known.clusterId && !precedes(one, known) && one.serial >= known.admission,
  )
}

/** False if the list of predecessors may just be too short. A doubt costs time, but no tickets. */
function lacksWritesOf(record: SharedRecord | undefined, known: RecordVersion): boolean {
  return precedes(record?.predecessors?.at(-1) ?? versionOf(record), known)
}
