/**
 * The numeric addresses of host names. `dns.lookup` waits in libuv's pool, which the program may have filled. A dial then
 * resolves the name without the pool, or falls back on the last answer. Sockets still get the name, and so TLS verifies it.
 */
import type { Millis } from '@holdfast/primitives'
import { LastKnown } from '../adapter/last-known.ts'
import { isLate, isPoolFull } from '../adapter/thread-pool.ts'
import { type LookupAddress, resolveWithoutPool } from './resolve-without-pool.ts'

// As in Node.js, whose types a user may not have installed.
type LookupFunction = (
  host: string,
  options: { readonly all?: boolean | undefined },
  done: (error: Error | null, found: string | LookupAddress[], family?: number) => void,
) => void

/** By host name. */
export type HostRecords = ReadonlyMap<string, readonly LookupAddress[]>

/** Peers may come and go under ever new names. */
const HOSTS_MAX = 1_024
/** Each thread has its own. The one that was used last comes last. */
const hosts = new Map<string, LastKnown<readonly LookupAddress[]>>()

function entryOf(host: string): LastKnown<readonly LookupAddress[]> {
  const entry = hosts.get(host) ?? new LastKnown()
  hosts.delete(host)
  hosts.set(host, entry)
  if (hosts.size > HOSTS_MAX) hosts.delete(hosts.keys().next().value as string)
  return entry
}

/** Two of these leave time for a query, within what a dial waits for a new answer. */
const LATE_MS: Millis = 15
/** The lookups that are under way. Dials share them, because a full pool would only collect more. */
const lookups = new Map<string, Promise<readonly LookupAddress[]>>()

function lookUp(host: string): Promise<readonly LookupAddress[]> {
  const dns = process.getBuiltinModule('node:dns')
  // As `net.connect` asks.
  const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG
  const lookup = new Promise<readonly LookupAddress[]>((resolve, reject) =>
    dns.lookup(host, { hints, all: true }, (error, found) => {
      // The addresses of a deleted name may pass to another machine. Other errors mean an outage of the resolver.
      if (!error || error.code === 'ENOTFOUND') entryOf(host).value = error ? undefined : found
      return error ? reject(error) : resolve(found)
    }),
  ).finally(() => lookups.delete(host))
  lookups.set(host, lookup)
  return lookup
}

function recordsOf(host: string): Promise<readonly LookupAddress[]> {
  const entry = entryOf(host)
  return entry.get(() => {
    const usual = lookups.get(host) ?? lookUp(host)
    const aside = async (): Promise<readonly LookupAddress[]> => {
      const isStuck = (await isLate(usual, LATE_MS)) && (await isPoolFull(LATE_MS))
      if (!isStuck || !lookups.has(host)) return await usual
      // The last answer ends this read, so that the next dial asks again.
      return (await resolveWithoutPool(host)) ?? entry.value ?? (await usual)
    }
    return Promise.race([usual, aside()])
  })
}

/** Returns a `lookup` for a socket. `order` may rearrange the records. */
export function lookupOf(
  order: (records: LookupAddress[]) => LookupAddress[] = (records) => records,
): LookupFunction {
  return (host, { all }, done) =>
    void recordsOf(host).then(
      (found) => {
        const records = order([...found])
        if (all) done(null, records)
        else done(null, records[0]?.address ?? '', records[0]?.family)
      },
      (error) => done(error, []),
    )
}

function namesIn(addresses: Iterable<string>): readonly string[] {
  const { isIP } = process.getBuiltinModule('node:net')
  const all = Array.from(addresses, (one) => URL.parse(one)?.hostname ?? '')
  return [...new Set(all)].filter((host) => /^[^[]/.test(host) && isIP(host) === 0)
}

/** Resolves the names in these URLs before a dial needs them. Never rejects. */
export async function resolveAhead(addresses: Iterable<string>): Promise<void> {
  await Promise.allSettled(namesIn(addresses).map(recordsOf))
}

/** What this thread knows of the names in these URLs, for another thread. */
export function knownHosts(addresses: Iterable<string>): HostRecords {
  const known = namesIn(addresses).map((host) => [host, hosts.get(host)?.value ?? []] as const)
  return new Map(known.filter(([, records]) => records.length > 0))
}

/** Takes what another thread knows. */
export function adoptHosts(records: HostRecords): void {
  for (const [host, found] of records) entryOf(host).value = found
}
