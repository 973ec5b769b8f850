/**
 * Reports a digest of the program's current access token when a node asks, so operators can track a token
 * rotation.
 */
import { createHash } from 'node:crypto'
import type { SessionEvent } from '@holdfast/session'
import type { SessionPort } from '@holdfast/session/internal'
import type { LastKnown } from '@holdfast/transport/internal'
import { freshToken, type TokenSource } from './fresh-token.ts'

export interface PortWithToken extends SessionPort {
  /** The last result of the program's function, if it has one. */
  newestToken?(): string | undefined
}

/** The next ping carries the answer. */
export function withTokenReporting(
  port: SessionPort,
  source: TokenSource | undefined,
  last: LastKnown<string>,
): PortWithToken {
  if (typeof source !== 'function') return port
  let tokenDigest: string | undefined
  const note = (token: string): void => {
    last.value = token
    tokenDigest = createHash('sha256').update(token.trim()).digest('hex')
  }
  return {
    ...port,
    newestToken: () => last.value,
    send(call) {
      const isAnswer = call.kind === 'ping' && tokenDigest !== undefined
      port.send(isAnswer ? { ...call, tokenDigest: tokenDigest as string } : call)
      if (isAnswer) tokenDigest = undefined
    },
    receive(given) {
      const onEvents = (events: readonly SessionEvent[]): void => {
        // When the function fails, the node asks again.
        if (events.some(wantsToken)) freshToken(source, undefined).then(note, () => undefined)
        given.onEvents(events)
      }
      port.receive({ onEvents, onClose: (reason) => given.onClose(reason) })
    },
  }
}

function wantsToken(event: SessionEvent): boolean {
  return event.kind === 'pong' && event.wantsToken === true
}
