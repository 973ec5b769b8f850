/** The node's ends of the program's sessions. */
import type { SessionEvent } from '@holdfast/session'
import type { SessionPort } from '@holdfast/session/internal'
import { createCallReader, createEventWriter, PeerVersion } from '@holdfast/session/wire'
import { SHARED_FRAME_BYTES } from '@holdfast/transport/internal'
import { FlushScheduler } from '../gateway/flush-scheduler.ts'
import type { LocalPort, Reach } from '../gateway/local-port.ts'
import { frameOfText, textOfFrame } from './frame-text.ts'
import { Keepalives } from './keepalives.ts'
import type { ToProgram } from './protocol.ts'

/** Returns a function that closes all sessions. Call it only when the program has dropped their locks. */
export function serveSessions(program: ToProgram, openPort: () => Promise<LocalPort>): () => void {
  const sessions = new Map<number, ThreadSession>()
  const keepalives = new Keepalives(openPort)
  /** That of the newest session, and so of the node's present incarnation. */
  let reach: Reach | undefined
  program.serve({
    async openSession(session) {
      const port = await openPort()
      const send = (frame: Uint8Array): void =>
        program.notify('events', session, textOfFrame(frame))
      sessions.set(session, new ThreadSession(port, send))
      reach = port.reach
      return reach !== undefined
    },
    reach: (node) => reach?.(node) ?? Promise.reject(new Error('this node offers no links')),
    watch: (request, port) => keepalives.watch({ ...request, port }),
    listen: (session) => sessions.get(session)?.listen(),
    calls(session, frame) {
      const refusal = sessions.get(session)?.onFrame(frameOfText(frame))
      if (refusal !== undefined) program.notify('sessionFailed', session, refusal)
    },
    closeSession(session) {
      sessions.get(session)?.close()
      sessions.delete(session)
    },
  })
  return () => {
    keepalives.closeAll()
    for (const session of sessions.values()) session.close()
  }
}

class ThreadSession {
  readonly #wire = { frameBytesMax: SHARED_FRAME_BYTES, peer: new PeerVersion() }
  readonly #reader = createCallReader(this.#wire)
  readonly #writer = createEventWriter(this.#wire)
  readonly #unsent: SessionEvent[] = []
  readonly #port: SessionPort
  readonly #flushes: FlushScheduler

  constructor(port: SessionPort, send: (frame: Uint8Array) => void) {
    this.#port = port
    this.#flushes = new FlushScheduler(() => {
      for (const frame of this.#writer.encode(this.#unsent.splice(0))) send(frame)
    })
  }

  listen(): void {
    const onEvents = (events: readonly SessionEvent[]): void => {
      for (const event of events) {
        this.#unsent.push(event)
        this.#flushes.plan(event)
      }
    }
    this.#port.receive({ onEvents, onClose: () => undefined })
  }

  /** Returns the reason if the frame is invalid. */
  onFrame(frame: Uint8Array): string | undefined {
    const read = this.#reader.decode(frame)
    if (!read.ok) return read.reason
    for (const call of read.items) this.#port.send(call)
    return undefined
  }

  close(): void {
    this.#port.close('the program has closed the session')
  }
}
