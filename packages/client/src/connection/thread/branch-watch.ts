/** A pinned branch in the thread of its program's node, which fails it over while the program blocks (Z3 in `moves.md`). */
import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { Instant } from '@holdfast/primitives'
import type { SessionPort } from '@holdfast/session/internal'
import { queueMicrotask, sharedNow } from '@holdfast/transport/timers'
import type { Pin } from '../home-node.ts'
import { KeepaliveDriver } from './keepalive-driver.ts'
import { ThreadMemory } from './session-memory.ts'
import type { SharedSessionParts, ToThread, Watched } from './thread-messages.ts'

/** The thread renews nothing at the branch's node, so the take-over begins at once. */
const NO_SIDE_PORT: SessionPort = {
  send: () => undefined,
  receive: ({ onClose }) => queueMicrotask(() => onClose('the node has recalled the branch')),
  close: () => undefined,
}

/** The program's node, as the watch sees it. */
export interface BranchHome {
  openPort(): SessionPort
  /** The program relies on the branch no more. May be called again. */
  unpin(): void
}

/** Reads what the program shares of one branch, and acts only on `recall`. */
export class BranchWatch implements Watched {
  readonly request: SharedSessionParts
  readonly known: ToThread = {}
  readonly #home: BranchHome
  #driver: KeepaliveDriver | undefined

  constructor(pin: Pin, port: MessagePort, home: BranchHome) {
    this.request = { ...pin, port }
    this.#home = home
    port.on('message', (message: ToThread) => Object.assign(this.known, message))
    port.once('close', () => {
      this.#driver?.end('close')
      home.unpin()
    })
  }

  now(): Instant {
    return sharedNow()
  }

  catchUp(): void {
    const next = (): ToThread | undefined => receiveMessageOnPort(this.request.port)?.message
    for (let message = next(); message; message = next()) Object.assign(this.known, message)
  }

  /** Others wait for the branch to fail over. The node repeats this until it has. */
  recall(): void {
    if (new ThreadMemory(this.request.ofSession).isHalted) this.#home.unpin()
    if (this.#driver?.isNeeded(false) === true) return
    this.stop()
    this.catchUp()
    const { published } = this.known
    const dial = async (): Promise<SessionPort> => this.#home.openPort()
    // The pin ends only after the primary session, which stops this watch.
    const pinnedUntil = (): Instant => Number.MAX_SAFE_INTEGER
    this.#driver =
      published && KeepaliveDriver.start(this, published, { port: NO_SIDE_PORT, dial, pinnedUntil })
  }

  /** Sends no `close`, because the program may rely on the locks until the lease of its primary session expires. */
  stop(): void {
    this.#driver?.end('stop')
    this.#driver = undefined
  }
}
