/**
 * Tells a dialer whether its socket ends at the listener itself. A tunnel or a proxy has a second socket towards the
 * listener. That socket has other addresses or ports, or it belongs to another machine or container.
 */
import { createHash } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import type { Socket } from 'node:net'
import { hostname } from 'node:os'

/** A digest of the socket as the listener sees it. A Unix socket has no addresses, so the listener's path counts. */
export function endsAtListener(
  socket: Socket,
  path?: string,
  network: string = ownNetwork(),
): string {
  const { remoteAddress = path, remotePort, localAddress, localPort } = socket
  return digestOf(network, remoteAddress, remotePort, localAddress, localPort)
}

/** `ends` is the listener's digest. False without it, because a proxy may have removed it. */
export function isDirect(socket: Socket, ends: unknown, path?: string): boolean {
  const { localAddress = path, localPort, remoteAddress, remotePort } = socket
  return ends === digestOf(ownNetwork(), localAddress, localPort, remoteAddress, remotePort)
}

export function digestOf(...parts: readonly unknown[]): string {
  // A listener for IPv6 sees an IPv4 address with this prefix.
  return createHash('sha256').update(parts.join(' ').replaceAll('::ffff:', '')).digest('hex')
}

function ownNetwork(): string {
  return ownNamespace('net') ?? hostname()
}

/** Only Linux has a name that is certain to be unique. macOS and Windows have one namespace for each machine. */
export function ownNamespace(kind: 'net' | 'pid'): string | undefined {
  if (process.platform === 'darwin' || process.platform === 'win32') return hostname()
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')
    return `${boot} ${readlinkSync(`/proc/self/ns/${kind}`)}`
  } catch {
    return undefined
  }
}
