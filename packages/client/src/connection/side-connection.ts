/** A second connection to a session's node, in another thread. It only renews the lease: see C9 in `moves.md`. */
import type { SessionPort, SideConnection, SideTarget } from '@holdfast/session/internal'

export interface PortWithSide extends SessionPort {
  /** `undefined` where no thread can start. `token` replaces the access token with which the port was dialed. */
  openSide?(target: SideTarget, token?: string): SideConnection | undefined
}
