import { expect, test, vi } from 'vitest'
import { warnIfMany } from '../../src/session/size-warning.ts'

test('a program is warned once, above 100,000 locks in a session', () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
  warnIfMany(100_000)
  expect(warn).not.toHaveBeenCalled()
  warnIfMany(100_001)
  warnIfMany(100_002)
  expect(warn.mock.calls).toEqual([[expect.any(String), 'HoldfastManyLocksWarning']])
})
