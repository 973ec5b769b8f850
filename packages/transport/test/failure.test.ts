import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { failureOfConnection } from '../src/sockets/failure.ts'

test('a failure names the error of each address, also when they are of another realm', () => {
  const cause = runInNewContext("new AggregateError([new Error('one'), new Error('two')])")
  expect(failureOfConnection('ws://localhost:7400', cause).message).toContain('one, two')
})
