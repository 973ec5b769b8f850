/**
 * The public keys by which nodes authenticate each other. The cluster's record lists those of the members. A joining
 * node adds its own to the record `CLUSTER.keys`, because a write to the cluster's record is a member's sign of life.
 *
 * The `holdfast` command adds its key there while it runs.
 *
 * Invariant: a process trusts only keys that it has read from its store. So joining takes the right to write there.
 */
import type { NodeName } from '@holdfast/primitives'
import {
  hasShape,
  isIncarnation,
  isListOf,
  isNodeName,
  isOneOf,
  isText,
} from '@holdfast/primitives/internal'
import { isId } from '../model/check-view.ts'
import { parseObject, toAsciiJson } from '../model/json.ts'
import { MEMBERS_MAX } from '../model/limits.ts'
import { memberOf, type ProcessId, type View } from '../model/view.ts'
import { call, type Host, type Steps } from './io.ts'

interface Entry extends ProcessId {
  readonly key: string
}

/** The record `CLUSTER.keys`. The newest entry comes first. */
interface Applicants {
  readonly format: 1
  readonly keys: readonly Entry[]
}

/** Where an evicted member would answer. A view drops its address, and `holdfast declare-dead` must ask there. */
export interface Evicted {
  readonly incarnation: string
  readonly address: string
  readonly key?: string | undefined
}

const KNOWN_MAX = 8 * MEMBERS_MAX
/** Each round has a winner, so this many processes can write at once. */
const ATTEMPTS_MAX = 16

const isEntries = isListOf(
  hasShape<Entry>({ node: isNodeName, incarnation: isIncarnation, key: isId }, {}),
  MEMBERS_MAX,
)
const isApplicants = hasShape<Applicants>({ format: isOneOf([1]), keys: isEntries }, {})

const isEvicted = isListOf(
  hasShape<Evicted>({ incarnation: isIncarnation, address: isText(1_024) }, { key: isId }),
  MEMBERS_MAX,
)

/** The evicted members that a record lists beside its view. */
export function evictedIn({ evicted }: { readonly evicted?: unknown }): readonly Evicted[] {
  return isEvicted(evicted) ? (evicted as readonly Evicted[]) : []
}

/** The keys that a record lists. */
export function entriesIn({ keys }: { readonly keys?: unknown }): readonly Entry[] {
  return isEntries(keys) ? (keys as readonly Entry[]) : []
}

function occupied(name: string): Error {
  return new Error(`the store has something else under the name ${name}: remove it`)
}

/** Adds the key of a command to `CLUSTER.keys`, or removes it. The caller sets a timeout. */
export function* listKey(
  cluster: string,
  own: Entry,
  isListed: boolean,
  newStamp: () => string,
): Steps<void> {
  const name = `${cluster}.keys`
  for (;;) {
    const stored = yield* call('read', name)
    const applicants = parseObject(stored?.text)
    if (stored !== undefined && !isApplicants(applicants)) throw occupied(name)
    const all = entriesIn(applicants)
    const others = all.filter(({ key }) => key !== own.key)
    if (others.length < all.length === isListed) return
    const keys = isListed ? [own, ...others].slice(0, MEMBERS_MAX) : others
    const next = { stamp: newStamp(), text: toAsciiJson({ format: 1, keys }) }
    if (yield* call('swap', name, stored?.stamp, next)) return
  }
}

export class PublicKeys {
  readonly #name: string
  readonly #host: Host
  /** By incarnation, from least to most recently seen. */
  readonly #known = new Map<string, Entry>()
  /** By incarnation, from least to most recently seen. */
  readonly #places = new Map<string, Evicted>()
  #own: Entry | undefined
  #mustCheck = false

  constructor(cluster: string, host: Host) {
    this.#name = `${cluster}.keys`
    this.#host = host
  }

  /** Each incarnation has its own key. */
  noteSelf({ node, incarnation }: ProcessId): void {
    if (this.#own?.incarnation !== incarnation)
      this.#own = { node, incarnation, key: this.#host.newKey() }
    this.note({ keys: [this.#own] })
  }

  /** Call this with the content of each record that was read or written. */
  note(record: { readonly keys?: unknown }): void {
    for (const { node, incarnation, key } of entriesIn(record).toReversed()) {
      this.#known.delete(incarnation)
      this.#known.set(incarnation, { node, incarnation, key })
    }
    for (const oldest of this.#known.keys())
      if (this.#known.size > KNOWN_MAX) this.#known.delete(oldest)
  }

  /** The first address counts, because a takeover drops those of the others. */
  notePlaces(processes: readonly Evicted[]): void {
    for (const { incarnation, address, key } of processes) {
      const place = this.#places.get(incarnation) ?? { incarnation, address, key }
      this.#places.delete(incarnation)
      this.#places.set(incarnation, place)
    }
    for (const oldest of this.#places.keys())
      if (this.#places.size > KNOWN_MAX) this.#places.delete(oldest)
  }

  evictedOf({ ghosts }: View): readonly Evicted[] {
    return ghosts
      .flatMap(({ incarnation }) => this.#places.get(incarnation) ?? [])
      .map((one) => ({ ...one, key: one.key ?? this.#known.get(one.incarnation)?.key }))
      .slice(0, MEMBERS_MAX)
  }

  has(key: string): boolean {
    return [...this.#known.values()].some((entry) => entry.key === key)
  }

  /** A joining node may have the name of a member, and then has another address. */
  keyAt(view: View | undefined, node: NodeName, address: string): string | undefined {
    const member = memberOf(view, node)
    if (member?.address === address) return this.#known.get(member.incarnation)?.key
    return (
      [...this.#known.values()].findLast(
        (entry) => entry.node === node && entry.incarnation !== member?.incarnation,
      )?.key ?? this.#known.get(member?.incarnation ?? '')?.key
    )
  }

  /** The entries for a record with these members. */
  of(members: readonly ProcessId[]): readonly Entry[] {
    return members.flatMap(({ incarnation }) => this.#known.get(incarnation) ?? [])
  }

  /**
   * Reads all keys, and adds that of this process if the store lacks it. Keys move from `CLUSTER.keys` to the cluster's
   * record, so that is read second. Throws if the own key may be missing.
   */
  *exchange(readRecord: () => Steps<{ readonly keys?: unknown } | undefined>): Steps<void> {
    // Most stores need no preparation for a second name.
    if (this.#mustCheck) yield* call('check', this.#name)
    this.#mustCheck = true
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      const stored = yield* call('read', this.#name)
      const applicants = parseObject(stored?.text)
      this.note(applicants)
      const record = yield* readRecord()
      if (stored !== undefined && !isApplicants(applicants)) throw occupied(this.#name)
      // A store that ignores names would put the keys in the place of a missing record.
      const keys = record && this.#withOwn(entriesIn(applicants), entriesIn(record))
      const text = toAsciiJson({ format: 1, keys })
      if (
        keys === undefined ||
        (yield* call('swap', this.#name, stored?.stamp, { stamp: this.#host.newStamp(), text }))
      ) {
        this.#mustCheck = false
        return
      }
    }
    throw new Error(`other nodes keep writing ${this.#name}`)
  }

  /** `undefined` when nothing is to be added. */
  #withOwn(applicants: readonly Entry[], members: readonly Entry[]): readonly Entry[] | undefined {
    const own = this.#own
    const isIn = (list: readonly Entry[], { incarnation }: Entry): boolean =>
      list.some((one) => one.incarnation === incarnation)
    if (own === undefined || isIn(applicants, own) || isIn(members, own)) return undefined
    return [own, ...applicants.filter((one) => !isIn(members, one))].slice(0, MEMBERS_MAX)
  }
}
