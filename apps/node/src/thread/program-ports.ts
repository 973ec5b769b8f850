/** The program's ends of its sessions. They carry batches of calls and events in the wire format. */
import type { MessagePort } from 'node:worker_threads'
import { createChannelPort, type EmbeddedPort, keepaliveInNode } from '@holdfast/client/internal'
import type { Millis } from '@holdfast/primitives'
import type { SessionPort } from '@holdfast/session/internal'
import type { Channel, ChannelEvents } from '@holdfast/transport'
import { SHARED_FRAME_BYTES } from '@holdfast/transport/internal'
import { frameOfText, textOfFrame } from './frame-text.ts'
import type { ToThread } from './protocol.ts'

export class ProgramPorts {
  readonly #thread: ToThread
  readonly #receivers = new Map<number, ChannelEvents>()
  #lastSession = 0
  #isExiting = false

  constructor(thread: ToThread) {
    this.#thread = thread
    thread.serve({
      events: (session, frame) => this.#receivers.get(session)?.onFrame(frameOfText(frame)),
      sessionFailed: (session, reason) => this.#fail(session, reason),
    })
  }

  async open(mayBlockMs: Millis): Promise<EmbeddedPort> {
    const thread = this.#thread
    this.#lastSession += 1
    const session = this.#lastSession
    const mayLink = await thread.call('openSession', session)
    if (mayBlockMs === 0) return this.#portOf(session)
    const keepalive = keepaliveInNode(mayBlockMs, ({ port, ...request }) => {
      // If the thread has ended, so has the session.
      thread.call('watch', request, port as MessagePort).catch(() => undefined)
    })
    // Only a thread could fail over while the program blocks, so links need the keepalive.
    const reach = mayLink && { reach: (node: string) => thread.call('reach', node) }
    return { ...this.#portOf(session), keepalive, ...reach }
  }

  #portOf(session: number): SessionPort {
    const channel: Pick<Channel, 'send' | 'receive' | 'close'> = {
      send: (frame) => {
        this.#thread.notify('calls', session, textOfFrame(frame))
        return 'sent'
      },
      receive: (receiver) => {
        this.#receivers.set(session, receiver)
        this.#thread.notify('listen', session)
      },
      close: () => this.#close(session),
    }
    return { ...createChannelPort(channel, SHARED_FRAME_BYTES), isEmbedded: true }
  }

  /** The program loses its locks. The call `exit` confirms that to the node, for all sessions. */
  abandonAll(): void {
    this.#isExiting = true
    this.closeAll('the process exits')
  }

  closeAll(reason: string): void {
    for (const session of this.#receivers.keys()) this.#fail(session, reason)
  }

  /** The program drops its locks before the node may free them. */
  #fail(session: number, reason: string): void {
    this.#receivers.get(session)?.onClose(reason)
    this.#close(session)
  }

  #close(session: number): void {
    this.#receivers.delete(session)
    if (!this.#isExiting) this.#thread.notify('closeSession', session)
  }
}
