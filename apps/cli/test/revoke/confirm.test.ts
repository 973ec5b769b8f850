import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { confirm } from '../../src/io/confirm.ts'

function answer(keys: string): Promise<void> {
  const input = Object.assign(new PassThrough(), { isTTY: true })
  const asked = confirm(
    { json: false, tell: () => undefined },
    input,
    Object.assign(new PassThrough(), { isTTY: true }),
  )
  input.write(keys)
  return asked
}

test('yes confirms', () => expect(answer('yes\r')).resolves.toBeUndefined())

test.each([
  ['Enter', '\r'],
  ['Ctrl-C', '\u0003'],
  ['Ctrl-D', '\u0004'],
])('%s changes nothing, and says so', async (_, keys) => {
  await expect(answer(keys)).rejects.toMatchObject({ message: 'nothing was changed', exitCode: 1 })
})

test.each([
  ['yes\n', undefined],
  ['', 'nothing was changed'],
])('with --json the prompt is an object, and the answer %j is not echoed', async (keys, end) => {
  const [input, output] = [1, 2].map(() => Object.assign(new PassThrough(), { isTTY: true }))
  const told: unknown[] = []
  const asked = confirm({ json: true, tell: (_, fields) => told.push(fields) }, input, output)
  input?.end(keys)
  expect(await asked.catch(({ message }) => message)).toBe(end)
  expect([told, output?.read()]).toEqual([[{ event: 'prompt' }], null])
})
