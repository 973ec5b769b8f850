import { expect, test } from 'vitest'
import { createAsker } from '../examples/alone.ts'

function timesOfAsking(seed) {
  const asker = createAsker(seed)
  return Array.from({ length: 6 }, () => {
    const at = asker.deadline()
    asker.handle('tick', at)
    expect(asker.drain()).toEqual(['ask'])
    return at
  })
}

test('the example asks at times that its seed decides', () => {
  expect(timesOfAsking('a seed')).toEqual(timesOfAsking('a seed'))
  expect(timesOfAsking('another seed')).not.toEqual(timesOfAsking('a seed'))
})

test('the example is quiet once it has heard', () => {
  const asker = createAsker('a seed')
  asker.handle('tick', 0)
  asker.handle('heard', 1)
  expect(asker.deadline()).toBeUndefined()
})
