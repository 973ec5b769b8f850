import type { SessionEvent } from '@holdfast/session'
import { expect, test } from 'vitest'
import {
  createSessionDispatcher,
  type SessionDispatcher,
} from '../../src/gateway/session-dispatcher.ts'
import type { NodeInput } from '../../src/machine/index.ts'

function dispatcherWith(room = true): {
  readonly dispatcher: SessionDispatcher
  readonly inputs: NodeInput[]
} {
  const inputs: NodeInput[] = []
  const dispatcher = createSessionDispatcher((input) => {
    inputs.push(input)
    return room
  })
  return { dispatcher, inputs }
}

test('numbers of sessions rise and are never used again', () => {
  const { dispatcher } = dispatcherWith()
  const first = dispatcher.open({ label: 'a' }, () => undefined)
  dispatcher.gone(first, true)
  expect(dispatcher.open({ label: 'b' }, () => undefined)).toBeGreaterThan(first)
})

test('a session that is gone is told to the machine once, and hears nothing more', () => {
  const { dispatcher, inputs } = dispatcherWith()
  const heard: SessionEvent[] = []
  const session = dispatcher.open({ label: 'a' }, (events) => heard.push(...events))
  dispatcher.gone(session, false)
  dispatcher.gone(session, false)
  dispatcher.deliver(session, [{ kind: 'closed', reason: 'asked' }])
  expect(inputs.map(({ kind }) => kind)).toEqual(['session-opened', 'session-gone'])
  expect(heard).toEqual([])
})

test('`closed` is the last event, whatever comes with it or after it', () => {
  const { dispatcher } = dispatcherWith()
  const heard: SessionEvent[] = []
  const session = dispatcher.open({ label: 'a' }, (events) => heard.push(...events))
  const closed = { kind: 'closed', reason: 'asked' } as const
  dispatcher.deliver(session, [{ kind: 'failing-over' }, closed, { kind: 'failing-over' }])
  dispatcher.deliver(session, [{ kind: 'failing-over' }])
  expect(heard).toEqual([{ kind: 'failing-over' }, closed])
})

test('after `closed`, the machine gets only the `close` with which the program confirms it', () => {
  const { dispatcher, inputs } = dispatcherWith()
  const session = dispatcher.open({ label: 'a' }, () => undefined)
  dispatcher.deliver(session, [{ kind: 'closed', reason: 'revoked' }])
  dispatcher.call(session, { kind: 'ping', call: 1, sent: 0 })
  dispatcher.call(session, { kind: 'close', call: 2 })
  expect(inputs.slice(1)).toMatchObject([{ call: { kind: 'close' } }])
})

test('an abandoned session stays open for the machine, and takes no room once it is closed', () => {
  const { dispatcher, inputs } = dispatcherWith()
  const session = dispatcher.open({ label: 'a' }, () => undefined)
  dispatcher.abandon(session)
  expect([inputs.at(-1)?.kind, dispatcher.size()]).toEqual(['session-abandoned', 1])
  dispatcher.deliver(session, [{ kind: 'closed', reason: 'session-expired' }])
  expect(dispatcher.size()).toBe(0)
})

test('a session with too many calls is asked to wait, and not turned away', () => {
  const { dispatcher, inputs } = dispatcherWith(false)
  const asked: string[] = []
  const pace = { pause: () => asked.push('pause'), resume: () => asked.push('resume') }
  const session = dispatcher.open({ label: 'a' }, () => undefined, pace)
  dispatcher.call(session, { kind: 'ping', call: 1, sent: 0 })
  dispatcher.hasRoom(session)
  expect(asked).toEqual(['pause', 'resume'])
  expect(inputs.map(({ kind }) => kind)).toEqual(['session-opened', 'session-call'])
})

test('whoever comes when the node has stopped is told so', async () => {
  const { dispatcher } = dispatcherWith()
  const heard: SessionEvent[] = []
  dispatcher.open({ label: 'a' }, (events) => heard.push(...events))
  dispatcher.closeAll()
  dispatcher.open({ label: 'b' }, (events) => heard.push(...events))
  await Promise.resolve()
  const closed = { kind: 'closed', reason: 'node-stopped' }
  expect(heard).toEqual([closed, closed])
})
