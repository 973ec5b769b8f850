import { expect, test, vi } from 'vitest'
import { Flushes } from '../src/links/flushes.ts'

const resource = { space: 's', name: 'a' }
const refusal = (code) => ({ kind: 'refused', reason: 'not now', code })
const COMPLETE = { kind: 'report', locks: [] }

function start() {
  const [queries, sender, onEnd] = [[], {}, vi.fn()]
  const flushes = new Flushes((_, filter, onAnswer) => queries.push({ filter, onAnswer }))
  /** Answers the next query, and returns its filter. */
  const answer = (given) => {
    const { filter, onAnswer } = queries.shift()
    onAnswer(given, 0)
    flushes.retry(0)
    return filter
  }
  return { add: (one) => flushes.add(sender, one, onEnd, 0), answer, onEnd, queries }
}

test.each([
  { kind: 'report', partial: true },
  ...['changed', 'quota', 'forbidden', undefined].map(refusal),
])('a flush is repeated after %o', (first) => {
  const { add, answer, onEnd } = start()
  add(resource)
  answer(first)
  expect(onEnd).not.toHaveBeenCalled()
  expect(answer(COMPLETE).resource).toEqual(first.code === 'forbidden' ? undefined : resource)
  expect(onEnd).toHaveBeenCalledOnce()
})

test('a burst of flushes shares a later query, which visits every member', () => {
  const { add, answer, onEnd } = start()
  for (let at = 0; at < 2_000; at += 1) add({ space: 's', name: `${at}` })
  for (let at = 0; at < 8; at += 1) answer(COMPLETE)
  expect(onEnd).toHaveBeenCalledTimes(8)
  expect(answer(COMPLETE)).toMatchObject({ session: '0' })
  expect(onEnd).toHaveBeenCalledTimes(2_000)
})

test('the end of the session ends all queued flushes', () => {
  const { add, answer, onEnd, queries } = start()
  for (let at = 0; at < 5_000; at += 1) add(resource)
  while (queries.length > 0) answer(undefined)
  expect(onEnd).toHaveBeenCalledTimes(5_000)
})
