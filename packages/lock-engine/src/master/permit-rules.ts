/** Decides when a permit request is granted, and which units it gets: see `model/permits.ts`. Changes nothing. */
import { flag, has } from '../model/flags.ts'
import type { LockRange } from '../model/messages.ts'
import { permitLabel, permitTurn, readPermitRange } from '../model/permits.ts'
import { endOf, startOf } from '../model/range.ts'
import { haveSameOwner } from './claims.ts'
import type { MasterCopy, WantingCopy } from './resource.ts'

const [FREE, TAKEN, OF_SAME_OWNER] = [0, 1, 2]

export function isPermitRequest(copy: MasterCopy): boolean {
  if (copy.label !== permitLabel || copy.granted !== undefined) return false
  return readPermitRange(copy.wanted?.range) !== undefined
}

export function canGrantPermit(copy: WantingCopy): boolean {
  const { resource, wanted } = copy
  if (!skipsQueue(copy) && (resource.waiting.first ?? copy) !== copy) return false
  const range = choosePermit(copy)
  return range !== undefined && !resource.isBlocked(copy, wanted.mode, range)
}

/** The `anyOrder` of a caller that only tries, in CR, is meant for older masters. */
function skipsQueue({ wanted }: MasterCopy): boolean {
  const { flags = 0, mode } = wanted ?? {}
  return has(flags, flag.anyOrder) && has(flags, flag.noQueue) && mode !== 'CR'
}

/** True if the lock that starts there, outside of the units, does not pause this request. */
function passes(copy: MasterCopy, start: number): boolean {
  return skipsQueue(copy) || (start === 0 && has(copy.wanted?.flags ?? 0, flag.atHead))
}

/** The range to grant. `undefined` while the request does not fit. */
export function choosePermit(copy: MasterCopy): LockRange | undefined {
  const { size = 0, count = 0 } = readPermitRange(copy.wanted?.range) ?? {}
  const units = unitsFor(copy, size)
  if (units === undefined) return undefined
  let [run, free, usable] = [0, 0, 0]
  for (let unit = 1; unit <= size; unit += 1) {
    run = units[unit] === FREE ? run + 1 : 0
    if (run === count) return { start: BigInt(unit - count + 1), end: BigInt(unit) }
    if (run > 0) free += 1
    if (units[unit] !== TAKEN) usable += 1
  }
  if (free >= count) return permitTurn
  // Locks of one owner do not conflict, so this caller may share slots. It looks for them itself.
  return usable >= count ? copy.wanted?.range : undefined
}

/** The state of each unit, whatever its mode. `undefined` if all are taken, or another caller has the turn. */
function unitsFor(copy: MasterCopy, size: number): readonly number[] | undefined {
  const { parts } = copy.resource
  // The second term bounds the scan, whatever other locks a program puts on this name.
  if ((parts.size >= size && copy.owner === undefined && !passes(copy, 0)) || parts.size > 2 * size)
    return undefined
  const units = new Array<number>(size + 1).fill(FREE)
  for (let held = parts.first; held !== undefined; held = held.behind) {
    const [start, end] = [Number(startOf(held.range)), Number(endOf(held.range))]
    if ((start === 0 || start > size) && !passes(copy, start)) return undefined
    const state = haveSameOwner(held, copy) ? OF_SAME_OWNER : TAKEN
    for (let unit = Math.min(end, size); unit >= start; unit -= 1) units[unit] = state
  }
  return units
}
