import { expect, test, vi } from 'vitest'
import { RouteReader } from '../../src/observer/route-reader.ts'

test.each([
  ['goes on', undefined, 1],
  ['stops', 'stop', 1],
  ['dies before its outputs are out', 'crash', 0],
])('a node forgets a session in a turn, and %s', (_, why, times) => {
  const [due, onForgotten] = [[], vi.fn()]
  const afterTurn = (action) => due.push(action)
  const reader = new RouteReader({ tell: { onForgotten }, now: () => 80, afterTurn })
  const node = { name: 'n1', incarnation: 'n1-1', machine: { engine: { knows: () => false } } }
  reader.onSessionEnd(node, 6)
  reader.onHandled(node)
  if (why !== undefined) reader.onEnd(node, why)
  for (const action of due) action()
  expect(onForgotten).toHaveBeenCalledTimes(times)
})
