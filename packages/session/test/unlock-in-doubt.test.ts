/** The answer to an unlock is lost, and a second connection breaks during the move. The lock does not come to the third session. */
import { expect, test } from 'vitest'
import { readyBench } from './session-bench.ts'

/** How the unlock ends, when the nodes of the second and of the first session give these answers. */
function outcomeAfter(answers: readonly boolean[]): readonly string[] {
  const options = { survival: { ticket: 'a-ticket', outliveMs: 1_000 }, numbers: { last: 0 } }
  const open = () => readyBench(undefined, options)
  const [first, second, third] = [open(), open(), open()]
  const held = first.request(1)
  first.grant(held, 2)
  const value = Uint8Array.of(7)
  first.put({ kind: 'unlock', call: first.machine.nextNumber(), lock: held.lock, value })
  first.disconnect(10)
  second.continue(first, 20)
  second.disconnect(30)
  const calls = [second, first]
    .flatMap((former) => third.continue(former, 40))
    .flatMap((output) => (output.kind === 'send' ? [output.call.call] : []))
  // The answers may come in any order.
  for (const [at, call] of [...calls.entries()].reverse())
    third.event({ kind: 'continued', call, isKnown: answers[at] === true }, 50)
  return first.tick(51).flatMap((one) => (one.kind === 'completed' ? [one.completion.outcome] : []))
}

test('the unlock was carried out when both nodes have answered for all their locks', () => {
  expect(outcomeAfter([true, true])).toEqual(['unlocked'])
})

test('the unlock reports a loss when the first node has died', () => {
  expect(outcomeAfter([true, false])).toEqual(['lost'])
})

test('the unlock reports a loss when the second node has died, because the lock may have died there', () => {
  expect(outcomeAfter([false, true])).toEqual(['lost'])
})
