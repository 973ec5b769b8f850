/**
 * Reports a digest of the program's current access token when a node asks, so operators can track a token
 * rotation.
 */
import { createHash } from 'node:crypto'
import type { SessionEvent } from '@holdfast/session'
import { freshToken, type TokenSource } from './fresh-token.ts'
import type { PortWithSide } from './side-connection.ts'

/** The next ping carries the answer. A port with `lasts` is left alone: its connection thread answers. */
export function withTokenReporting(
  port: PortWithSide,
  source: TokenSource | undefined,
): PortWithSide {
  if (typeof source !== 'function' || port.lasts === true) return port
  let tokenDigest: string | undefined
  let newest: string | undefined
  const note = (token: string): void => {
    newest = token
    tokenDigest = createHash('sha256').update(token.trim()).digest('hex')
  }
  return {
    ...port,
    openSide: (target) => port.openSide?.(target, newest),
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
      port.receive({ onEvents, onClose: (reason, isOwn) => given.onClose(reason, isOwn) })
    },
  }
}

function wantsToken(event: SessionEvent): boolean {
  return event.kind === 'pong' && event.wantsToken === true
}
