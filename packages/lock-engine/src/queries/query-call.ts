/** Parses and validates a lock query. */

import type { Epoch, NodeId } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import { nameBytesMax } from '../model/limits.ts'
import type { EngineCall, LockFilter } from '../model/messages.ts'
import { isKey, keyOfPath } from '../model/resource-key.ts'
import { type AskedFilter, isSupposedRequest, pageLocksMax } from '../protocol/query-messages.ts'
import type { NodeNames } from './node-names.ts'

export type QueryCall = Extract<EngineCall, { readonly kind: 'query' }>

/** Where a page begins: at a member, and there at a scan, or at the first lock (scan 0). */
export interface Place {
  readonly member: NodeId
  readonly scan: number
}

export interface Wanted {
  /** True when only this node is asked. */
  readonly isHere: boolean
  readonly filter: AskedFilter
  /** Absent: at the first member. */
  readonly after?: Place
  readonly limit: number
}

/** The cursor includes the epoch, because a query can continue only in the epoch in which it began. */
export function writePlace(epoch: Epoch, { member, scan }: Place): string {
  return `${epoch}-${member}-${scan}`
}

/** Returns the parsed query, or an error message. */
export function readQuery(call: QueryCall, epoch: Epoch, names: NodeNames): Wanted | string {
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
  const place = readPlace(after, epoch)
  return typeof place === 'string' ? place : { isHere, filter: asked, after: place, limit }
}

export const changedSince = 'the cluster has changed since this query began: begin again'

function readPlace(after: string, epoch: Epoch): Place | string {
  const [, began, member, scan] = /^(\d{1,15})-(\d{1,15})-(\d{1,15})$/.exec(after) ?? []
  if (began === undefined) return '`after` is not the `next` of a report'
  if (Number(began) !== epoch) return changedSince
  return { member: Number(member), scan: Number(scan) }
}

function readFilter(filter: LockFilter, names: NodeNames): AskedFilter | string {
  const { resource, below = false, session, lock, node, details = false } = filter
  const key = resource === undefined ? undefined : keyOfPath(resource)
  if (key !== undefined && !isKey(key)) return '`resource` has a bad name: names are 1 to 255 bytes'
  if (key === undefined && below) return '`below` says what else to tell: give the `resource`'
  const whose: Whose | string = session === undefined ? {} : readSession(session)
  if (typeof whose === 'string') return whose
  const fault = holderFault(filter, whose, names) ?? requestFault(filter) ?? searchFault(filter)
  if (fault !== undefined) return fault
  const holder = names.idOf(node ?? whose.node ?? '')
  const asked = { key, below: below || undefined, holder, session: whose.number, lock, details }
  const { contended, search, inTheWayOf } = filter
  return defined<AskedFilter>({ ...asked, contended, search, inTheWayOf })
}

function searchFault({ search = '' }: LockFilter): string | undefined {
  return search.length > nameBytesMax ? `\`search\` has at most ${nameBytesMax} bytes` : undefined
}

function requestFault({ inTheWayOf, resource, below }: LockFilter): string | undefined {
  if (inTheWayOf === undefined) return undefined
  if (resource === undefined || below === true) {
    return '`inTheWayOf` is for one resource: give the `resource`, and leave out `below`'
  }
  if (isSupposedRequest(inTheWayOf)) return undefined
  return '`inTheWayOf` has a mode, a range or an owner that no request can have'
}

function holderFault(
  { session, lock, node }: LockFilter,
  whose: Whose,
  names: NodeNames,
): string | undefined {
  if (lock !== undefined && session === undefined) {
    return '`lock` is the number that a session gave it: say which `session`'
  }
  for (const name of [node, whose.node]) {
    if (name !== undefined && names.idOf(name) === undefined) {
      return `no node ${name} is or was a member of the cluster while this one was`
    }
  }
  const differ = node !== undefined && whose.node !== undefined && node !== whose.node
  return differ ? `session ${session} is not on node ${node}` : undefined
}

interface Whose {
  readonly node?: string
  readonly number?: number
}

/** `n1/3`, or `3`. */
function readSession(text: string): Whose | string {
  const [, node, digits] = /^(?:(.*)\/)?(\d{1,15})$/s.exec(text) ?? []
  if (digits === undefined) return `session ${text} is not named as \`opened\` names one: n1/3`
  return { ...(node === undefined ? {} : { node }), number: Number(digits) }
}
