import { drive } from '@holdfast/driver'
import { expect, it } from 'vitest'
import { createFakeClock } from './fake-clock.ts'

it('with `inboxMax`, push refuses exactly the inputs beyond it', () => {
  const machine = { handle: () => undefined, drain: () => [], deadline: () => undefined }
  const driver = drive({
    machine,
    clock: createFakeClock(),
    execute: () => undefined,
    inboxMax: 3_000,
  })
  const taken = Array.from({ length: 3_010 }, () => driver.push({ kind: 'say' }))
  expect([taken.indexOf(false), taken.lastIndexOf(true)]).toEqual([3_000, 2_999])
  driver.stop()
})
