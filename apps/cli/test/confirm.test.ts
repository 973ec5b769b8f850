import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { confirm } from '../src/confirm.ts'

function answer(keys: string): Promise<void> {
  const input = Object.assign(new PassThrough(), { isTTY: true })
  const asked = confirm(input, Object.assign(new PassThrough(), { isTTY: true }))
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
