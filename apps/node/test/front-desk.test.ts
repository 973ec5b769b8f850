import type { SessionEvent } from '@holdfast/session'
import { expect, test } from 'vitest'
import { createFrontDesk, type FrontDesk } from '../src/gateway/front-desk.ts'
import type { NodeInput } from '../src/machine/index.ts'

function deskWith(room = true): { readonly desk: FrontDesk; readonly inputs: NodeInput[] } {
  const inputs: NodeInput[] = []
  const desk = createFrontDesk((input) => {
    inputs.push(input)
    return room
  })
  return { desk, inputs }
}

test('numbers of sessions rise and are never used again', () => {
  const { desk } = deskWith()
  const first = desk.open({ label: 'a' }, () => undefined)
  desk.gone(first)
  expect(desk.open({ label: 'b' }, () => undefined)).toBeGreaterThan(first)
})

test('a session that is gone is told to the machine once, and hears nothing more', () => {
  const { desk, inputs } = deskWith()
  const heard: SessionEvent[] = []
  const session = desk.open({ label: 'a' }, (events) => heard.push(...events))
  desk.gone(session)
  desk.gone(session)
  desk.deliver(session, [{ kind: 'closed', reason: 'asked' }])
  expect(inputs.map(({ kind }) => kind)).toEqual(['session-opened', 'session-gone'])
  expect(heard).toEqual([])
})

test('`closed` is the last event, whatever comes with it or after it', () => {
  const { desk } = deskWith()
  const heard: SessionEvent[] = []
  const session = desk.open({ label: 'a' }, (events) => heard.push(...events))
  const closed = { kind: 'closed', reason: 'asked' } as const
  desk.deliver(session, [{ kind: 'moving' }, closed, { kind: 'moving' }])
  desk.deliver(session, [{ kind: 'moving' }])
  expect(heard).toEqual([{ kind: 'moving' }, closed])
})

test('after `closed`, the machine gets only the `close` with which the program confirms it', () => {
  const { desk, inputs } = deskWith()
  const session = desk.open({ label: 'a' }, () => undefined)
  desk.deliver(session, [{ kind: 'closed', reason: 'revoked' }])
  desk.call(session, { kind: 'ping', call: 1, sent: 0 })
  desk.call(session, { kind: 'close', call: 2 })
  expect(inputs.slice(1)).toMatchObject([{ call: { kind: 'close' } }])
})

test('an abandoned session stays open for the machine, and takes no room once it is closed', () => {
  const { desk, inputs } = deskWith()
  const session = desk.open({ label: 'a' }, () => undefined)
  desk.abandon(session)
  expect([inputs.at(-1)?.kind, desk.size()]).toEqual(['session-abandoned', 1])
  desk.deliver(session, [{ kind: 'closed', reason: 'session-expired' }])
  expect(desk.size()).toBe(0)
})

test('a session with too many calls is asked to wait, and not turned away', () => {
  const { desk, inputs } = deskWith(false)
  const asked: string[] = []
  const pace = { pause: () => asked.push('pause'), resume: () => asked.push('resume') }
  const session = desk.open({ label: 'a' }, () => undefined, pace)
  desk.call(session, { kind: 'ping', call: 1, sent: 0 })
  desk.hasRoom(session)
  expect(asked).toEqual(['pause', 'resume'])
  expect(inputs.map(({ kind }) => kind)).toEqual(['session-opened', 'session-call'])
})

test('whoever comes when the node has stopped is told so', async () => {
  const { desk } = deskWith()
  const heard: SessionEvent[] = []
  desk.open({ label: 'a' }, (events) => heard.push(...events))
  desk.closeAll()
  desk.open({ label: 'b' }, (events) => heard.push(...events))
  await Promise.resolve()
  const closed = { kind: 'closed', reason: 'node-stopped' }
  expect(heard).toEqual([closed, closed])
})
