/** A session that can move sends a call only when no unanswered one can change its verdict. */
import { describe, expect, test } from 'vitest'
import { LastingBench } from './lasting-bench.ts'

const value = Uint8Array.of(1)

function queue(session, { call, lock }) {
  session.event(1, { kind: 'queued', call, lock, place: 1 })
}

/** The session has a lock in this mode, and has sent its conversion to EX. */
function converting(mode = 'PR', options = {}) {
  const session = new LastingBench(options)
  const lock = session.hold({ mode })
  const first = session.call({ kind: 'convert', lock, mode: 'EX' })
  session.take()
  return { session, lock, first }
}

describe.each([
  { kind: 'convert', mode: 'NL' },
  { kind: 'unlock', value },
  { kind: 'unlock', invalidate: true },
])('$kind behind a conversion', (second) => {
  test('is sent after the answer', () => {
    const { session, lock, first } = converting()
    session.call({ ...second, lock })
    expect(session.take()).toEqual([])
    session.complete(first)
    expect(session.take()).toEqual(['tell granted', `1 ${second.kind}`])
  })

  test('is refused when that conversion is queued, and tells what the lock has', () => {
    const { session, lock, first } = converting()
    session.call({ ...second, lock })
    queue(session, first)
    expect(session.outputs).toMatchObject([{ event: { outcome: 'refused', mode: 'PR' } }])
  })

  test('is sent at once by a session that cannot move', () => {
    const { session, lock } = converting('PR', { canFailOver: false })
    session.call({ ...second, lock })
    expect(session.take()).toEqual([`1 ${second.kind}`])
  })
})

test.each([
  ['PR', {}],
  ['PW', { value }],
])('an unlock of %s with %o ends a queued conversion', (mode, terms) => {
  const { session, lock, first } = converting(mode)
  queue(session, first)
  session.call({ kind: 'unlock', lock, ...terms })
  expect(session.take()).toEqual(['1 unlock'])
})

test('a cancel overtakes, and the next conversion waits for its answer', () => {
  const { session, lock, first } = converting()
  const cancel = session.call({ kind: 'cancel', lock })
  session.call({ kind: 'convert', lock, mode: 'NL' })
  queue(session, first)
  expect(session.take()).toEqual(['1 cancel'])
  for (const call of [first, cancel]) session.complete(call, { outcome: 'cancelled', mode: 'PR' })
  expect(session.take()).toEqual(['tell cancelled', 'tell cancelled', '1 convert'])
})

test('an unlock overtakes a request', () => {
  const session = new LastingBench()
  session.call({ kind: 'unlock', lock: session.request().lock })
  expect(session.take()).toEqual(['1 request', '1 unlock'])
})

test('later calls on the same name keep their order, and other names go on', () => {
  const { session, lock, first } = converting()
  session.call({ kind: 'unlock', lock })
  const same = session.request({ resource: { space: 's', name: `name ${lock}` } })
  const other = session.request()
  session.call({ kind: 'leave-space', space: 's' })
  expect(session.sent('request')).toEqual([other])
  session.complete(first)
  expect(session.sent('request')).toEqual([other, same])
  expect(session.take().slice(-3)).toEqual(['1 unlock', '1 request', '1 leave-space'])
})

test('a request waits for the answer to a leave of its lockspace, which a move would repeat', () => {
  const session = new LastingBench()
  const { call } = session.call({ kind: 'leave-space', space: 's', force: 'discard' })
  const same = session.request()
  const other = session.request({ resource: { space: 'other', name: 'a' } })
  expect(session.sent('request')).toEqual([other])
  session.event(1, { kind: 'space', call, space: 's', outcome: 'left' })
  expect(session.sent('request')).toEqual([other, same])
})

test('requests below one lock do not wait for each other, and the unlock above waits for them', () => {
  const session = new LastingBench()
  const parent = session.hold()
  const children = [session.request({ parent }), session.request({ parent })]
  session.call({ kind: 'unlock', lock: parent })
  expect(session.take()).toEqual(['1 request', '1 request'])
  session.complete(children[0], { outcome: 'denied' })
  queue(session, children[1])
  expect(session.outputs.at(-1).event).toMatchObject({ outcome: 'refused', code: 'children' })
})

test('a request waits for the grant of its parent, and is refused when that one is queued', () => {
  const session = new LastingBench()
  const [lucky, waiting] = [session.request(), session.request()]
  for (const { lock } of [lucky, waiting]) session.request({ parent: lock })
  session.take()
  session.complete(lucky)
  queue(session, waiting)
  expect(session.take()).toEqual(['tell granted', '1 request', 'tell refused'])
})

test('a forced unlock ends with the unlock before it', () => {
  const session = new LastingBench()
  const lock = session.hold()
  const first = session.call({ kind: 'unlock', lock })
  session.call({ kind: 'unlock', lock, force: true })
  session.complete(first, { outcome: 'unlocked' })
  expect(session.take()).toEqual(['1 unlock', 'tell unlocked', 'tell unlocked'])
})

test('the end of the session sends the calls that wait, so that no orphan stays', () => {
  const { session, lock } = converting()
  session.call({ kind: 'unlock', lock })
  session.put({ kind: 'close' })
  expect(session.take()).toEqual(['1 unlock', '1 close', '1 hang-up'])
})
