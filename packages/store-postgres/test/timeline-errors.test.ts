import { expect, test } from 'vitest'
import { Timelines } from '../src/timeline.ts'

function readsOf(...answers) {
  const run = () => {
    const code = answers.shift()
    return code ? Promise.reject({ code }) : Promise.resolve([{ id: 'one', wal: 1, syncs: true }])
  }
  const timelines = new Timelines({ run })
  return () => timelines.read({ name: 'holdfast', opening: [] }, new AbortController().signal)
}

test('an internal error after a timeline was read is an outage', async () => {
  const read = readsOf(undefined, 'XX000', undefined)
  await read()
  await expect(read()).rejects.toEqual({ code: 'XX000' })
  expect(await read()).toMatchObject({ id: 'one' })
})

test('a revoked right gives a warning', async () => {
  const read = readsOf(undefined, '42501')
  await read()
  expect(await read()).toEqual({ warning: expect.stringContaining('does not show its timeline') })
})
