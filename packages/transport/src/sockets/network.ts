import { isIPv6 } from 'node:net'

const MAPPED = '::ffff:'

/**
 * The network of an address, as a key. For IPv4 that is the address itself. An IPv6 host may use any of the
 * last 64 bits, so only the first 64 count.
 */
export function networkOf(address: string): string {
  // A socket that listens for both families shows IPv4 addresses in this form.
  if (address.startsWith(MAPPED) && address.includes('.')) return address.slice(MAPPED.length)
  if (!isIPv6(address)) return address
  const [head = '', tail] = address.split('::')
  const groups = head === '' ? [] : head.split(':')
  // `::` stands for missing zeros. The part behind it may reach into the first 64 bits.
  const behind = tail === undefined || tail === '' ? [] : tail.split(':')
  while (tail !== undefined && groups.length + behind.length < 8) groups.push('0')
  return `${[...groups, ...behind].slice(0, 4).join(':')}::/64`
}
