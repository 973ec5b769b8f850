/**
 * Client-side round-robin DNS. A name with several records may stand for many nodes, and a resolver may
 * always list the same one first.
 */
import type { LookupAddress } from 'node:dns'
import type { LookupFunction } from 'node:net'
import { lookupOf } from './known-hosts.ts'

/** The record with which the last dial of each address has begun. */
const lastFirst = new Map<string, string>()

/** Returns a `lookup` for a socket. Each dial of the address begins with another record of the family that the system prefers. */
export function lookupInTurn(address: string): LookupFunction {
  return lookupOf((found) => {
    const records = rotate(found, lastFirst.get(address))
    if (records[0]) lastFirst.set(address, records[0].address)
    return records
  })
}

/** The records are sorted, because a resolver that rotates them itself could cancel out this rotation. */
function rotate(records: LookupAddress[], last: string | undefined): LookupAddress[] {
  if (last === undefined) return records
  const preferred = records.filter(({ family }) => family === records[0]?.family)
  const sorted = preferred.toSorted((a, b) => (a.address < b.address ? -1 : 1))
  return [...new Set([...sorted.filter(({ address }) => address > last), ...sorted, ...records])]
}
