import childProcess from 'node:child_process'
import crypto from 'node:crypto'
import dns from 'node:dns'
import fs from 'node:fs'
import { promisify } from 'node:util'
import { expect, onTestFinished, test, vi } from 'vitest'
import { lookupOf, resolveAhead } from '../src/sockets/known-hosts.ts'

/** Resolves the name as 127.0.0.1 once. The test answers each later lookup itself. */
async function resolved(host: string) {
  const waiting = []
  const spy = vi.spyOn(dns, 'lookup').mockImplementation((_, __, done) => waiting.push(done))
  onTestFinished(() => spy.mockRestore())
  // The pool is free, however slow this machine is.
  const pool = vi.spyOn(crypto, 'randomBytes').mockImplementation((_, done) => queueMicrotask(done))
  onTestFinished(() => pool.mockRestore())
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

/** The pool answers nothing. Returns the records of the name server, which the test may change. */
function fillPool(files = {}, asksSystem = false) {
  const records = new Map()
  const jobs = []
  const find = async (name) => records.get(name) ?? Promise.reject({ code: 'ENOTFOUND' })
  const { readFileSync } = fs
  const spies = [
    vi.spyOn(dns, 'lookup').mockImplementation(() => undefined),
    vi.spyOn(crypto, 'randomBytes').mockImplementation((_, done) => jobs.push(done)),
    vi.spyOn(dns.promises.Resolver.prototype, 'resolve4').mockImplementation(find),
    vi.spyOn(dns.promises.Resolver.prototype, 'resolve6').mockRejectedValue({ code: 'ENODATA' }),
    vi
      .spyOn(fs, 'readFileSync')
      .mockImplementation((path, how) =>
        /^\/etc\//.test(path) ? (files[path] ?? '') : readFileSync(path, how),
      ),
  ]
  const findNothing = (_, __, ___, done) => done(new Error('ENOTFOUND'))
  if (!asksSystem) spies.push(vi.spyOn(childProcess, 'execFile').mockImplementation(findNothing))
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
    for (const done of jobs) done()
  })
  return records
}

test('with a full pool a new name is found, and so is its next address', async () => {
  const records = fillPool()
  const lookUp = () => promisify(lookupOf())('moved.invalid', {})
  records.set('moved.invalid', ['127.0.0.2'])
  expect(await lookUp()).toBe('127.0.0.2')
  records.clear()
  expect(await lookUp()).toBe('127.0.0.2')
  records.set('moved.invalid', ['127.0.0.3'])
  await expect.poll(lookUp).toBe('127.0.0.3')
  expect(dns.lookup).toHaveBeenCalledOnce()
})

test.each([
  ['listed', '127.0.0.2'],
  ['n1.pods', '127.0.0.4'],
  ['n1.far.invalid', '127.0.0.6'],
])('with a full pool %s is found as the system finds it', async (host, address) => {
  const records = fillPool({
    '/etc/hosts': '# 127.0.0.9 listed\n127.0.0.2\tother Listed # n1.pods\n',
    '/etc/resolv.conf': 'nameserver 127.0.0.1\nsearch a.invalid b.invalid\noptions ndots:2\n',
  })
  const names = ['listed.a.invalid', 'n1.pods.b.invalid', 'n1.pods', 'n1.far.invalid']
  for (const [at, name] of [...names, 'n1.far.invalid.a.invalid'].entries())
    records.set(name, [`127.0.0.${3 + at}`])
  expect(await promisify(lookupOf())(host, {})).toBe(address)
})

test('with a full pool a name is found that only the system knows', async () => {
  fillPool({}, true)
  expect(await promisify(lookupOf())('localhost', {})).toMatch(/^(127\.0\.0\.1|::1)$/)
})
