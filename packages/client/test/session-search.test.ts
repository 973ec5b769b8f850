import { expect, test } from 'vitest'
import { SessionSearch } from '../src/manager/session-search.ts'
import type { Session } from '../src/session/session.ts'

/** A session on a node that cannot grant, which the test ends. */
function poorSession(): { readonly session: Session; end(): void } {
  const { promise, resolve } = Promise.withResolvers<void>()
  const listeners: (() => void)[] = []
  const session = {
    canGrant: false,
    ended: undefined as object | undefined,
    authorityOrEnd: promise,
    onEnd: (listener: () => void) => listeners.push(listener),
    close: () => undefined,
  }
  const end = (): void => {
    session.ended = { reason: 'authority-lost' }
    for (const listener of listeners) listener()
    resolve()
  }
  return { session: session as unknown as Session, end }
}

test('a question that waits for a session is answered by the next one', async () => {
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
  first.end()
  expect(await answer).toBe(second.session)
  stop.abort()
  await expect(search.found).rejects.toThrow('nobody answers')
})
