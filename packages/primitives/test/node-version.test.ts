import { expect, test } from 'vitest'
import { checkNodeVersion } from '../src/internal.ts'

test.each(['22.12.0', '22.23.3', '23.0.0', '24.0.0', '26.10.0', '100.1.0'])(
  '%s is new enough',
  (version) => {
    expect(() => checkNodeVersion(version)).not.toThrow()
  },
)

test.each(['18.20.8', '20.20.2', '22.9.0', '22.11.9'])('%s is too old', (version) => {
  const sentence = `Holdfast needs Node.js 22.12 or later, and this is ${version}`
  expect(() => checkNodeVersion(version)).toThrow(
    expect.objectContaining({ message: sentence, stack: sentence }),
  )
})
