/** Drives session failover in the connection thread. */
import { randomBytes } from 'node:crypto'
import type { SessionCall, SessionEvent, StandInNews } from '@holdfast/session'
import {
  createLastingSession,
  type LastingInput,
  type LastingOutput,
} from '@holdfast/session/internal'
import { connectionOf, Driver, type DriverOptions } from '../driver.ts'
import type { ThreadLimits } from './thread-messages.ts'

export interface FailoverReceiver {
  onEvent(event: SessionEvent): void
  onNews(update: StandInNews): void
  /** No node can resume the session. */
  onClose(reason: string): void
}

export class FailoverDriver extends Driver<LastingInput, LastingOutput> {
  #receiver: FailoverReceiver | undefined

  constructor(options: DriverOptions, limits: ThreadLimits) {
    const [secret, first] = [randomBytes(24).toString('hex'), connectionOf(options.port)]
    super(createLastingSession({ secret, limits, first, lasts: limits.lasts }), options)
  }

  receive(receiver: FailoverReceiver): void {
    this.#receiver = receiver
    this.listen()
  }

  send(call: SessionCall): void {
    this.put({ kind: 'call', call })
  }

  close(): void {
    this.#receiver = undefined
    this.put({ kind: 'close' })
    this.stop()
  }

  protected execute(output: LastingOutput): void {
    if (output.kind === 'event') this.#receiver?.onEvent(output.event)
    else if (output.kind === 'news') this.#receiver?.onNews(output.news)
    else if (output.kind === 'ended') {
      this.stop()
      this.#receiver?.onClose(output.reason)
    }
  }
}
