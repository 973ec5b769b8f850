/** Parses and validates a lock query. */

import type { Epoch, NodeId } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import { nameBytesMax } from '../model/limits.ts'
import type { EngineCall, LockFilter } from '../model/messages.ts'
import { isKey, keyOfPath } from '../model/resource-key.ts'
import {
  isHypotheticalRequest,
  pageLocksMax,
  type QueryFilter,
} from '../protocol/query-messages.ts'
import type { NodeNames } from './node-names.ts'

export type QueryCall = Extract<EngineCall, { readonly kind: 'query' }>

/** Where a page begins: at a member, and there at a scan, or at the first lock (scan 0). */
export interface Cursor {
  readonly member: NodeId
  readonly scan: number
}

export interface ParsedQuery {
  /** True when only this node is asked. */
  readonly isHere: boolean
  readonly filter: QueryFilter
  /** Absent: at the first member. */
  readonly after?: Cursor
  readonly limit: number
}

/** The cursor includes the epoch, because a query can continue only in the epoch in which it began. */
export function encodeCursor(epoch: Epoch, { member, scan }: Cursor): string {
  return `${epoch}-${member}-${scan}`
}

/** Returns the parsed query, or an error message. */
export function readQuery(call: QueryCall, epoch: Epoch, names: NodeNames): ParsedQuery | string {
  const { scope, filter = {}, after, limit = pageLocksMax } = call
  const isHere = scope !== 'cluster'
  if (isHere && call.filter !== undefined) {
    return '`filter` goes through the whole cluster: say `scope` cluster, or leave it out'
  }
  if (!Number.isSafeInteger(limit) || limit < 1 || limit > pageLocksMax) {
    return `a page has 1 to ${pageLocksMax} locks: \`limit\` ${limit} is not among that`
  }
  const asked = readFilter(filter, names)
  if (typeof asked === 'string' || after === undefined) {
    return typeof asked === 'string' ? asked : { isHere, filter: asked, limit }
  }
  const cursor = decodeCursor(after, epoch)
  return typeof cursor === 'string' ? cursor : { isHere, filter: asked, after: cursor, limit }
}

export const changedSince = 'the cluster has changed since this query began: begin again'

function decodeCursor(after: string, epoch: Epoch): Cursor | string {
  const [, began, member, scan] = /^(\d{1,15})-(\d{1,15})-(\d{1,15})$/.exec(after) ?? []
  if (began === undefined) return '`after` is not the `next` of a report'
  if (Number(began) !== epoch) return changedSince
  return { member: Number(member), scan: Number(scan) }
}

function readFilter(filter: LockFilter, names: NodeNames): QueryFilter | string {
  const { resource, below = false, session, lock, node, details = false } = filter
  const key = resource === undefined ? undefined : keyOfPath(resource)
  if (key !== undefined && !isKey(key)) return '`resource` has a bad name: names are 1 to 255 bytes'
  if (key === undefined && below) return '`below` says what else to tell: give the `resource`'
  const sessionRef: SessionRef | string = session === undefined ? {} : readSession(session)
  if (typeof sessionRef === 'string') return sessionRef
  const error = holderError(filter, sessionRef, names) ?? requestError(filter) ?? limitError(filter)
  if (error !== undefined) return error
  const holder = names.idOf(node ?? sessionRef.node ?? '')
  const asked = {
    key,
    below: below || undefined,
    holder,
    session: sessionRef.number,
    lock,
    details,
  }
  const { contended, search, inTheWayOf, first } = filter
  return defined<QueryFilter>({ ...asked, contended, search, inTheWayOf, first })
}

function limitError({ search = '', first = 0 }: LockFilter): string | undefined {
  if (!Number.isSafeInteger(first) || first < 0) return '`first` is a whole number from 0'
  return search.length > nameBytesMax ? `\`search\` has at most ${nameBytesMax} bytes` : undefined
}

function requestError({ inTheWayOf, resource, below }: LockFilter): string | undefined {
  if (inTheWayOf === undefined) return undefined
  if (resource === undefined || below === true) {
    return '`inTheWayOf` is for one resource: give the `resource`, and leave out `below`'
  }
  if (isHypotheticalRequest(inTheWayOf)) return undefined
  return '`inTheWayOf` has a mode, a range or an owner that no request can have'
}

function holderError(
  { session, lock, node }: LockFilter,
  sessionRef: SessionRef,
  names: NodeNames,
): string | undefined {
  if (lock !== undefined && session === undefined) {
    return '`lock` is the number that a session gave it: say which `session`'
  }
  for (const name of [node, sessionRef.node]) {
    if (name !== undefined && names.idOf(name) === undefined) {
      return `no node ${name} is or was a member of the cluster while this one was`
    }
  }
  const differ = node !== undefined && sessionRef.node !== undefined && node !== sessionRef.node
  return differ ? `session ${session} is not on node ${node}` : undefined
}

interface SessionRef {
  readonly node?: string
  readonly number?: number
}

/** `n1/3`, or `3`. */
function readSession(text: string): SessionRef | string {
  const [, node, digits] = /^(?:(.*)\/)?(\d{1,15})$/s.exec(text) ?? []
  if (digits === undefined) return `session ${text} is not named as \`opened\` names one: n1/3`
  return { ...(node === undefined ? {} : { node }), number: Number(digits) }
}
