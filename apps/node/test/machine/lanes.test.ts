import { Inbox } from '@holdfast/primitives/internal'
import { expect, test } from 'vitest'
import { nodeLanes } from '../../src/machine/index.ts'

test.each(['ticket', 'attach'])('pings pass lock calls, but not each other or a %s', (kind) => {
  const inbox = new Inbox(nodeLanes)
  inbox.put({ kind: 'session-opened', session: 1, label: 'test' })
  for (const [call, one] of [kind, 'ping', 'request', 'ping'].entries())
    inbox.put({ kind: 'session-call', session: 1, call: { kind: one, call } })
  const taken = Array.from({ length: inbox.size }, () => inbox.take()?.call?.call)
  expect(taken).toEqual([undefined, 0, 1, 3, 2])
})
