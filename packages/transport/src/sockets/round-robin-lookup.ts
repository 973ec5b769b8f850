/**
 * Client-side round-robin DNS. A name with several records may stand for many nodes, and a resolver may
 * always list the same one first.
 */
import type { LookupAddress } from 'node:dns'
import type { LookupFunction } from 'node:net'

/** The record with which the last dial of each address has begun. */
const lastFirst = new Map<string, string>()

/** Returns a `lookup` for a socket. Each dial of the address begins with another record of the family that the system prefers. */
export function lookupInTurn(address: string): LookupFunction {
  return (host, options, done) =>
    process.getBuiltinModule('node:dns').lookup(host, { ...options, all: true }, (error, found) => {
      const records = error === null ? rotate(found, lastFirst.get(address)) : []
      const [first] = records
      if (first === undefined) return done(error, [])
      lastFirst.set(address, first.address)
      return options.all === true ? done(null, records) : done(null, first.address, first.family)
    })
}

/** The records are sorted, because a resolver that rotates them itself could cancel out this rotation. */
function rotate(records: LookupAddress[], last: string | undefined): LookupAddress[] {
  if (last === undefined) return records
  const preferred = records.filter(({ family }) => family === records[0]?.family)
  const sorted = preferred.toSorted((a, b) => (a.address < b.address ? -1 : 1))
  return [...new Set([...sorted.filter(({ address }) => address > last), ...sorted, ...records])]
}
