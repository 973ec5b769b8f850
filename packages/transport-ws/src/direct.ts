/**
 * Tells a dialer whether its socket ends at the listener itself. A tunnel or a proxy has a second socket towards the
 * listener, and so the two sides see other ports.
 */
import type { Socket } from 'node:net'

/** The header of the upgrade's response in which the listener names the ports that it sees. */
export const PORTS_HEADER = 'Holdfast-Ports'

export function portsAtListener({ remotePort, localPort }: Socket): string {
  return `${remotePort} ${localPort}`
}

/** False without the header, because a proxy may have removed it. */
export function isDirect({ localPort, remotePort }: Socket, header: unknown): boolean {
  return header === `${localPort} ${remotePort}`
}
