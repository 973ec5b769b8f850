import { Inbox } from '@holdfast/primitives/internal'
import { expect, test } from 'vitest'
import { nodeLanes } from '../../src/machine/index.ts'

/** So many calls of a replay with full records lie between two pings. */
const CALLS_PER_PING = 9

// Pings overtake only once they are read. A client whose pings lie unread takes the node for hung.
test('a replay that outruns its node still has its pings read', () => {
  let isReading = true
  const hasRoom = (): void => {
    isReading = true
  }
  const inbox = new Inbox({ ...nodeLanes, hasRoom })
  let [read, lastPong, longestGap] = [0, 0, 0]
  for (let handled = 0; handled < 10_000; handled += 1) {
    for (; isReading; read += 1) {
      const kind = read % CALLS_PER_PING === 0 ? 'ping' : 'reclaim'
      isReading = inbox.put({ kind: 'session-call', session: 1, call: { kind } })
    }
    if (inbox.take().call.kind === 'ping') lastPong = handled
    longestGap = Math.max(longestGap, handled - lastPong)
  }
  expect(longestGap).toBeLessThan(20)
  expect(inbox.size).toBeLessThan(2_048)
})
