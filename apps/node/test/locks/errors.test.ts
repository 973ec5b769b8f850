/** Loggers and the workers of test runners copy errors. */
import * as client from '@holdfast/client'
import { StoreError } from '@holdfast/driver'
import { InvariantViolation } from '@holdfast/primitives'
import { StoreSetupError } from '@holdfast/store'
import { TransportError } from '@holdfast/transport'
import { expect, test } from 'vitest'
import { NodeError } from '../../src/index.ts'

const text = 'a\nforged\x1b[2J\x9b\u202e'
const subject = { resource: { space: 's', name: 'n' }, mode: 'EX' } as const
const lost = new client.LockLostError(subject, 2n ** 63n, { reason: 'revoked', detail: text })
const options = { cause: lost }

test.each([
  lost,
  new client.LockDeadlockError(subject, text),
  new client.LockInDoubtError(subject, Promise.resolve('granted')),
  new client.SessionClosedError({ reason: 'revoked', detail: text }),
  new client.CallRefusedError('query', text),
  new client.ForbiddenError(text),
  new client.LockspaceLeftError(text, options),
  new client.ValueFormatError(text, { cause: { value: 1n, retry: () => undefined } }),
  new client.ConnectError([{ address: 'n1', code: 'failed', detail: text }], options),
  new NodeError(text, { code: 'stopped', ...options }),
  new StoreError(text, { code: 'damaged', directory: 'data', ...options }),
  new StoreSetupError('unfit', options),
  new TransportError('refused', 'n1', text, options),
  new InvariantViolation(text),
])('$name is safe to show, and can be copied', (error) => {
  const { name, code, message } = error
  expect(message).toMatch(/^[ -~]+$/)
  expect(JSON.parse(JSON.stringify(error))).toMatchObject({ name, code, message })
  expect(structuredClone(error).message).toBe(message)
})

test('a fencing token is decimal text in JSON, also in a cause', () => {
  const { cause } = JSON.parse(JSON.stringify(new client.LockspaceLeftError('s', options)))
  expect(cause).toMatchObject({
    code: 'lock-lost',
    token: '9223372036854775808',
    reason: 'revoked',
  })
})
