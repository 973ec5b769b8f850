/** Runs the lock queries of this node's sessions, against each member in turn or against this node only. */

import type { NodeId } from '@holdfast/primitives'
import { type LockReport, refusalOf } from '../model/messages.ts'
import { rootOf } from '../model/resource-key.ts'
import type { LockInfo, QueryMessage } from '../protocol/query-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { sizeOf } from './lock-info.ts'
import { reportOf } from './lock-report.ts'
import type { NodeNames } from './node-names.ts'
import {
  type Cursor,
  changedSince,
  encodeCursor,
  type ParsedQuery,
  type QueryCall,
  readQuery,
} from './query-call.ts'

type Reply = Extract<QueryMessage, { readonly kind: 'query-told' }>

interface Pending {
  readonly session: number
  readonly call: QueryCall
  readonly wanted: ParsedQuery
  readonly locks: LockReport[]
  /** An upper bound for the size of these locks. */
  bytes: number
  member: NodeId
  /** The members to ask, in order. */
  readonly members: readonly NodeId[]
  partial: boolean
  /** Consecutive replies that had no lock but offered to continue. */
  empty: number
}

/** A page ends when it has reached this size, because the node writes it in one step. */
const pageBytes = 65_536
/** A correct node has scanned all its locks within this many replies. */
const emptyAnswersMax = 1_000
const endless =
  'a node answers again and again that it has found nothing yet: query the others by name'
const scanGone = 'the node has given this scan up, or it was gone on with before: begin again'

export class QueryRequester {
  readonly #engine: Services & ClusterView
  readonly #names: NodeNames
  readonly #pending = new Map<number, Pending>()
  #members: readonly NodeId[] = []
  #lastRequestId = 0

  constructor(engine: Services & ClusterView, names: NodeNames) {
    this.#engine = engine
    this.#names = names
  }

  install(): void {
    const { members } = this.#engine.view
    this.#members = members.map(({ id }) => id).sort((a, b) => a - b)
    for (const pending of this.#pending.values()) this.#refuse(pending, changedSince)
    this.#pending.clear()
  }

  sessionEnded(session: number): void {
    for (const [ask, pending] of this.#pending) {
      if (pending.session === session) this.#pending.delete(ask)
    }
  }

  call(session: number, call: QueryCall): void {
    const { view, limits } = this.#engine
    const wanted = readQuery(call, view.epoch, this.#names)
    const isFull = this.#pending.size >= limits.queriesMax
    if (typeof wanted === 'string') {
      this.#refuse({ session, call }, wanted)
      return
    }
    const members = this.#membersFor(wanted)
    const [member] = members
    if (isFull) {
      const reason = `this node makes ${limits.queriesMax} queries already: try again later`
      this.#engine.event(session, refusalOf(call, reason, 'quota'))
    } else if (member === undefined || (wanted.after && wanted.after.member !== member)) {
      this.#refuse({ session, call }, '`after` is not the `next` of a report')
    } else {
      const pending = {
        session,
        call,
        wanted,
        locks: [],
        bytes: 0,
        member,
        members,
        partial: false,
        empty: 0,
      }
      this.#ask(pending, wanted.after?.scan ?? 0)
    }
  }

  #refuse({ session, call }: Pick<Pending, 'session' | 'call'>, reason: string): void {
    const isRetryable = reason === changedSince || reason === scanGone
    this.#engine.event(session, refusalOf(call, reason, isRetryable ? 'changed' : undefined))
  }

  /** A query for one resource begins with its likely masters. A cursor always continues in the order of ids. */
  #membersFor({ isHere, filter: { key }, after }: ParsedQuery): readonly NodeId[] {
    const { self } = this.#engine.view
    if (isHere) return [self]
    if (key === undefined || after !== undefined)
      return this.#members.filter((id) => id >= (after?.member ?? 0))
    return [...new Set([self, this.#engine.directoryOf(rootOf(key)), ...this.#members])]
  }

  #ask(pending: Pending, scan: number): void {
    this.#lastRequestId += 1
    const ask = this.#lastRequestId
    const { member, wanted, locks } = pending
    this.#pending.set(ask, pending)
    this.#engine.send(member, {
      kind: 'query-ask',
      ask,
      filter: wanted.filter,
      ...(scan === 0 ? {} : { scan }),
      limit: wanted.limit - locks.length,
    })
  }

  onReply(from: NodeId, { ask, locks, scan, gone, partial }: Reply): void {
    const pending = this.#pending.get(ask)
    if (pending === undefined || pending.member !== from) return
    this.#pending.delete(ask)
    if (gone === true) {
      this.#refuse(pending, scanGone)
      return
    }
    pending.empty = locks.length === 0 && scan !== undefined ? pending.empty + 1 : 0
    if (pending.empty > emptyAnswersMax) {
      this.#refuse(pending, endless)
      return
    }
    const capacity = pending.wanted.limit - pending.locks.length
    for (const info of locks.slice(0, capacity)) {
      pending.locks.push(this.#report(from, info))
      pending.bytes += sizeOf(info)
    }
    if (partial === true) pending.partial = true
    this.#proceed(pending, this.#nextCursor(pending, scan))
  }

  #nextCursor(pending: Pending, scan: number | undefined): Cursor | undefined {
    const { member, members, wanted, locks } = pending
    if (scan !== undefined) return { member, scan }
    // A resource has one master. Only that has locks to report, or a scan to continue.
    const hasMaster = locks.length > 0 || (wanted.after?.scan ?? 0) > 0
    if (wanted.filter.key !== undefined && hasMaster) return undefined
    const next = members[members.indexOf(member) + 1]
    return next === undefined ? undefined : { member: next, scan: 0 }
  }

  #proceed(pending: Pending, cursor: Cursor | undefined): void {
    const { session, call, wanted, locks, partial } = pending
    if (cursor !== undefined && locks.length < wanted.limit && pending.bytes < pageBytes) {
      pending.member = cursor.member
      this.#ask(pending, cursor.scan)
      return
    }
    const { epoch } = this.#engine.view
    this.#engine.event(session, {
      kind: 'report',
      call: call.call,
      locks,
      ...(cursor === undefined ? {} : { next: encodeCursor(epoch, cursor) }),
      ...(partial ? { partial } : {}),
    })
  }

  #report(from: NodeId, info: LockInfo): LockReport {
    const master = this.#names.nameOf(from)
    const directory = this.#names.nameOf(this.#engine.directoryOf(rootOf(info.key)))
    return reportOf(info, { master, directory }, this.#names)
  }
}
