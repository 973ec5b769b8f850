import dns from 'node:dns'
import { promisify } from 'node:util'
import { expect, onTestFinished, test, vi } from 'vitest'
import { lookupOf, resolveAhead } from '../src/sockets/known-hosts.ts'

/** Resolves the name as 127.0.0.1 once. The test answers each later lookup itself. */
async function resolved(host: string) {
  const waiting = []
  const spy = vi.spyOn(dns, 'lookup').mockImplementation((_, __, done) => waiting.push(done))
  onTestFinished(() => spy.mockRestore())
  const answer = (address) => waiting.shift()(null, [{ address, family: 4 }])
  const fail = (code) => waiting.shift()(Object.assign(new Error(code), { code }))
  const ahead = resolveAhead([`wss://${host}:7400`, 'ws://127.0.0.1:1', 'ws://[::1]:1', 'unix:/a'])
  answer('127.0.0.1')
  await ahead
  return { waiting, answer, fail, lookUp: () => promisify(lookupOf())(host, {}) }
}

test('dials use the last answer while one lookup hangs, and its answer afterwards', async () => {
  const { waiting, answer, lookUp } = await resolved('slow.invalid')
  expect([await lookUp(), await lookUp(), waiting.length]).toEqual(['127.0.0.1', '127.0.0.1', 1])
  answer('127.0.0.2')
  await expect.poll(lookUp).toBe('127.0.0.2')
})

test('a prompt answer counts at once', async () => {
  const { answer, lookUp } = await resolved('prompt.invalid')
  const found = lookUp()
  answer('127.0.0.2')
  expect(await found).toBe('127.0.0.2')
})

test('the last answer outlasts an outage of the resolver, but not the name', async () => {
  const { waiting, fail, lookUp } = await resolved('gone.invalid')
  const inOutage = lookUp()
  fail('EAI_AGAIN')
  expect(await inOutage).toBe('127.0.0.1')
  const gone = lookUp()
  fail('ENOTFOUND')
  await expect.poll(() => waiting.length).toBe(1)
  fail('ENOTFOUND')
  await expect(gone).rejects.toThrow('ENOTFOUND')
})
