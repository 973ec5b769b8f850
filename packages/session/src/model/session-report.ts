/** A node's reports about its sessions and their programs, for operators. */
import type { Millis, NodeName } from '@holdfast/primitives'

/** The program behind a session, as it describes itself. No decision depends on it. */
export interface Program {
  /** The name that the program gives itself. */
  readonly name: string
  readonly host?: string
  /** The process id of the program on that host. */
  readonly pid?: number
  /** The address of the program's connection, as the node sees it: `10.0.0.9:51234`. */
  readonly from?: string
  /** The user whose token the program has shown. Only a node with an access file adds this. */
  readonly user?: string
  /** That token, by the first 8 hexadecimal digits of its SHA-256. Only administrators and the same user see this. */
  readonly tokenId?: string
}

/** A session, and the program that has it. */
export interface SessionReport {
  /** The session keeps it for life, whatever node it uses. Absent until the handshake. */
  readonly id?: string
  /** The session's current node. */
  readonly node: NodeName
  /** The number of the session on that node: `3` of `n1/3`. */
  readonly session: string
  readonly program: Program
  /** How long the session has been open. */
  readonly forMs: Millis
  /** The time since the node last heard from the program itself. It grows while that blocks its event loop. */
  readonly silentMs: Millis
  /** How many locks the session has, without those that only serve a recipe, such as a semaphore's permits. */
  readonly held: number
  /** How many new locks the session waits for. */
  readonly waiting: number
  /** The further connections of a busy program, each as `n2/7`. `held` and `waiting` include their locks. */
  readonly branches?: readonly string[]
  /**
   * The access token that the program last presented has been removed from its node's access file, so it may
   * be unable to reconnect.
   */
  readonly isTokenRemoved?: boolean
}

/** A member to which a session may open a link. */
export interface LinkTarget {
  /** The member's numeric id. */
  readonly id: number
  /** How large its share of the hashed names is. */
  readonly weight: number
  readonly incarnation: string
}
