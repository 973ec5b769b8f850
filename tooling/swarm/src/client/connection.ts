import { type ReportEnd, watchProcess } from '@holdfast/node/internal/death'
import type { Instant } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { MEMBER_PROGRAM } from '@holdfast/session/internal'
import { drawLatency } from '@holdfast/simulator'
import type { Latency } from '@holdfast/simulator/internal'
import type { WorldNode } from '../base/world-node.ts'

/** The events at the client's end of a connection. */
export interface ConnectionEvents {
  onEvent(event: SessionEvent): void
  /** The node has closed the session and orphaned its persistent locks. The client learns of this later. */
  onExpired(): void
  /** The node has shut down gracefully, and passed the session's persistent locks on as orphans. */
  onStopped?(): void
  /** The other end is gone, and the network reported it. */
  onCut(): void
  /** Present for the client library. */
  readonly hello?: { readonly node: string; readonly incarnation: string }
  /** For a client on the node's machine: its name in the hello, and whether its process has ended. */
  readonly process?: { readonly name: string; isDead(): boolean } | undefined
}

/**
 * The client's end of a connection: one session with one incarnation of a node. Messages arrive in order in
 * both directions until the connection breaks.
 */
export interface Connection {
  readonly node: string
  readonly incarnation: string
  readonly session: number
  /** False once the client receives nothing more from the node. */
  readonly isOpen: boolean
  call(call: SessionCall): void
  /** Closes the connection from the client's side. The node notices after `notifyAfterMs`, or never. */
  cut(notifyAfterMs: number | undefined): void
  /** Takes an event that the node sent. */
  deliver(event: SessionEvent): void
  /**
   * Breaks the connection because the node's process is gone. The client notices after `notifyAfterMs`, or
   * never.
   */
  lose(notifyAfterMs: number | undefined): void
  /** Drops the node's further events. After this time the node closes the connection, unless it has died. */
  jam(forMs: number): void
}

/** The node's end of a connection: calls go in, and the events of the machine come out. */
export type NodeEnd = Pick<WorldNode, 'give'> & Pick<Connection, 'deliver'>

/** Puts code of the node between a connection and the machine. `send` passes an event on to the client. */
export type Intercept = (node: WorldNode, session: number, send: NodeEnd['deliver']) => NodeEnd

export interface ConnectionSetup {
  readonly intercept?: Intercept | undefined
  readonly node: WorldNode
  readonly session: number
  readonly label: string
  readonly latency: Latency
  readonly random: Random
  /** Until then the network drops all packets. They are retransmitted afterwards. */
  readonly cutUntil: () => Instant
  readonly now: () => Instant
  readonly at: (time: Instant, action: () => void) => void
}

export function createConnection(setup: ConnectionSetup, events: ConnectionEvents): Connection {
  const { node, session, label, now, random, at } = setup
  const incarnation = node.incarnation as string
  let toNode: Instant = now()
  let toClient: Instant = now()
  let open = true
  let isJammed = false
  let isAbandoned = false

  const arrival = (): Instant =>
    Math.max(now(), setup.cutUntil()) + drawLatency(setup.latency, random)
  const deliver = (event: SessionEvent): void => {
    if (isJammed) return
    if (open && event.kind === 'closed' && event.reason === 'session-expired') events.onExpired()
    if (open && event.kind === 'closed' && event.reason === 'node-stopped') events.onStopped?.()
    toClient = Math.max(toClient, arrival())
    at(toClient, () => {
      if (open) events.onEvent(event)
    })
  }
  const end = setup.intercept?.(node, session, deliver) ?? { give: node.give.bind(node), deliver }
  const give = (input: Parameters<WorldNode['give']>[0], otherwise?: () => void): void => {
    toNode = Math.max(toNode, arrival())
    at(toNode, () => {
      if (isAbandoned) return
      if (node.incarnation === incarnation) end.give(input)
      else otherwise?.()
    })
  }
  const reportEnd = watchClient(setup, events)
  const connection: Connection = {
    node: node.name,
    incarnation,
    session,
    get isOpen(): boolean {
      return open
    },
    call(call) {
      if (open) give({ kind: 'session-call', session, call })
    },
    cut(notifyAfterMs) {
      if (!open) return
      open = false
      if (notifyAfterMs === undefined) return
      toNode = Math.max(toNode, now() + notifyAfterMs)
      reportEnd((isDead) => give({ kind: 'session-gone', session, isDead }))
    },
    deliver: end.deliver,
    lose(notifyAfterMs) {
      if (notifyAfterMs === undefined) return
      toClient = Math.max(toClient, now() + notifyAfterMs)
      at(toClient, () => {
        if (!open) return
        open = false
        events.onCut()
      })
    },
    jam(forMs) {
      if (!open || isJammed) return
      isJammed = true
      at(Math.max(toNode, now() + forMs), () => {
        if (node.incarnation !== incarnation) return
        isAbandoned = true
        end.give({ kind: 'session-abandoned', session })
        connection.lose(0)
      })
    },
  }
  // The process that the client dialled is gone already.
  const ofMember = events.hello?.node === MEMBER_PROGRAM && { ofMember: events.hello.incarnation }
  give({ kind: 'session-opened', session, label, ...ofMember }, () => connection.lose(0))
  return connection
}

/** The gateway's own rule decides what the end of a connection proves. */
function watchClient({ now, at }: ConnectionSetup, { process }: ConnectionEvents): ReportEnd {
  return watchProcess(process?.name ?? '', {
    isPidFree: () => process?.isDead() === true,
    after: (delayMs, action) => at(now() + delayMs, action),
  })
}
