import { expect, test } from 'vitest'
import { greet } from '../examples/alone.ts'

test('the example delivers only the greeting whose link is not cut', () => {
  expect(greet(1)).toEqual(['a hears hello from b'])
})
