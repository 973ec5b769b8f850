/** The program's ends of its sessions. They carry batches of calls and events in the wire format. */
import { MessageChannel, type MessagePort } from 'node:worker_threads'
import {
  createChannelPort,
  type HomeNode,
  type PortWithHome,
  readLeaseUpdates,
} from '@holdfast/client/internal'
import type { SessionPort, StandInLimits } from '@holdfast/session/internal'
import type { Channel, ChannelEvents } from '@holdfast/transport'
import { SHARED_FRAME_BYTES } from '@holdfast/transport/internal'
import { frameOfText, textOfFrame } from './frame-text.ts'
import type { ToThread } from './protocol.ts'

const READ_INTERVAL_MS = 5
const NOTHING: readonly never[] = []

/** A read for each lock call would be slow. Skipping one is safe: without failover, no update shortens the lease. */
function throttledReader(updates: MessagePort): NonNullable<SessionPort['readNews']> {
  let readAt = -Infinity
  return (now) => {
    if (now - readAt < READ_INTERVAL_MS) return NOTHING
    readAt = now
    return readLeaseUpdates(updates, now)
  }
}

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

  async open(limits: StandInLimits): Promise<PortWithHome> {
    const session = this.#nextSession()
    const news = limits.mayBlockMs > 0 ? new MessageChannel() : undefined
    const mayBranch = await this.#thread.call('openSession', session, limits, news?.port2)
    return {
      ...this.#portOf(session),
      ...(news && { readNews: throttledReader(news.port1) }),
      // Without keepalives, any block would end a session with branches, even one without locks.
      ...(news && mayBranch && { home: this.#homeOf(session) }),
    }
  }

  #nextSession(): number {
    this.#lastSession += 1
    return this.#lastSession
  }

  #homeOf(primary: number): HomeNode {
    return {
      reach: (node) => this.#thread.call('reach', primary, node),
      openPort: async () => {
        const session = this.#nextSession()
        await this.#thread.call('openBranch', primary, session)
        return this.#portOf(session)
      },
      // If the thread has ended, so has the primary session.
      pin: (pin, port) => void this.#thread.call('pin', primary, pin, port).catch(() => undefined),
    }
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
