/**
 * Resolves a host name as the system usually does: by the hosts file, and then by DNS with the search list. Unlike
 * `dns.lookup`, c-ares needs no thread of libuv's pool, but in Node.js it uses neither of the two by itself.
 * Only the system knows its other sources, such as mDNS, and asking it costs a process.
 */
import { runOutsidePool } from '../adapter/thread-pool.ts'

/** As in Node.js, whose types a user may not have installed. */
export interface LookupAddress {
  address: string
  family: number
}

const QUERY = { timeout: 500, tries: 2 }

/** `undefined` if the name is not found. Never rejects. */
export async function resolveWithoutPool(host: string): Promise<LookupAddress[] | undefined> {
  const { isIP } = process.getBuiltinModule('node:net')
  const name = host.toLowerCase()
  const listed = linesOf('/etc/hosts').filter((words) => words.indexOf(name) > 0)
  let addresses = listed.length > 0 ? listed.map(([address = '']) => address) : await askDns(name)
  if (addresses.length === 0) addresses = await askSystem(name)
  const found = addresses.map((address) => ({ address, family: isIP(address) }))
  return found.length > 0 ? found : undefined
}

async function askSystem(host: string): Promise<readonly string[]> {
  const lookup = `dns.promises.lookup(${JSON.stringify(host)}, { all: true })`
  const found = await runOutsidePool(`for (const one of await ${lookup}) console.log(one.address)`)
  return found?.match(/\S+/g) ?? []
}

async function askDns(host: string): Promise<readonly string[]> {
  try {
    const resolver = new (process.getBuiltinModule('node:dns').promises.Resolver)(QUERY)
    for (const name of searchList(host)) {
      const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)])
      const found = answers.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
      if (found.length > 0) return found
      // A later name of the list may be another machine, so only "no such name" leads on to it.
      const isAbsent = (one: object): boolean => /^ENO(TFOUND|DATA)$/.test(Object(one).reason?.code)
      if (!answers.some(isAbsent)) break
    }
  } catch {
    // The runtime forbids it.
  }
  return []
}

/** The full names that this one may stand for, in the order of resolv.conf(5). */
function searchList(host: string): readonly string[] {
  if (host.endsWith('.')) return [host]
  const lines = linesOf('/etc/resolv.conf')
  const [, ...domains] = lines.findLast(([key]) => key === 'search' || key === 'domain') ?? []
  const ndots = lines.flat().findLast((word) => word.startsWith('ndots:')) ?? 'ndots:1'
  const longer = domains.map((domain) => `${host}.${domain}`)
  const isQualified = host.split('.').length > Number(ndots.slice('ndots:'.length))
  return isQualified ? [host, ...longer] : [...longer, host]
}

/** The words of each line. Windows has no such files. */
function linesOf(path: string): readonly (readonly string[])[] {
  try {
    const text = process.getBuiltinModule('node:fs').readFileSync(path, 'latin1').toLowerCase()
    return text.split('\n').map((line) => line.replace(/[#;].*/, '').match(/\S+/g) ?? [])
  } catch {
    return []
  }
}
