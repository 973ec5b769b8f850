import { expect, test } from 'vitest'
import { checkNodeVersion } from '../src/internal.ts'

test.each(['26.0.0', '26.10.0', '100.1.0'])('%s is new enough', (version) => {
  expect(() => checkNodeVersion({ node: version })).not.toThrow()
})

test.each(['8.17.0', '22.23.3', '24.21.0', '25.9.0'])('%s is too old', (version) => {
  const sentence = `Holdfast needs Node.js 26 or later, and this is ${version}`
  expect(() => checkNodeVersion({ node: version })).toThrow(
    expect.objectContaining({ message: sentence, stack: sentence }),
  )
})

test.each(['bun', 'deno'])('%s may imitate an older Node.js', (runtime) => {
  expect(() => checkNodeVersion({ node: '24.3.0', [runtime]: '2.0.0' })).not.toThrow()
})
