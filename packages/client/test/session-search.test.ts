import { expect, test } from 'vitest'
import { SessionSearch } from '../src/keeper/session-search.ts'
import type { Session } from '../src/session/session.ts'

/** A session on a node that cannot grant, which the test ends. */
function poorSession(): { readonly session: Session; end(): void; drift(): void } {
  const { promise, resolve } = Promise.withResolvers<void>()
  const listeners: (() => void)[] = []
  const session = {
    canGrant: false,
    ended: undefined as object | undefined,
    authorityOrEnd: promise,
    onEnd: (listener: () => void) => listeners.push(listener),
    asFormer: { isAdrift: false },
    onAdrift: (listener: () => void) => listeners.push(listener),
    close: () => undefined,
  }
  const tell = (): void => {
    for (const listener of listeners) listener()
    resolve()
  }
  const end = (): void => {
    session.ended = { reason: 'authority-lost' }
    tell()
  }
  const drift = (): void => {
    session.asFormer.isAdrift = true
    tell()
  }
  return { session: session as unknown as Session, end, drift }
}

test.each(['end', 'drift'] as const)(
  'a question that waits for a session is answered by the next one (%s of the first)',
  async (how) => {
    const [first, second] = [poorSession(), poorSession()]
    const sessions = [first.session, second.session]
    const stop = new AbortController()
    const search = new SessionSearch({
      open: async () => sessions.shift() ?? Promise.reject(new Error('nobody answers')),
      addresses: 1,
      signal: stop.signal,
    })
    const { answer } = search
    await new Promise((resolve) => setImmediate(resolve))
    first[how]()
    expect(await answer).toBe(second.session)
    stop.abort()
  },
)
