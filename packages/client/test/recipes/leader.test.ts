import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { json } from '../../src/index.ts'
import { leaderElection } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

let [cluster, election, reported] = []
const electionOf = (program) => leaderElection(program.lockspace('s'), 'x')
const untilEnd = ({ signal }) => delay(60_000, 0, { signal })
beforeEach(async () => {
  reported = vi.fn()
  cluster = await testCluster({ onCallbackError: reported })
  election = electionOf(cluster)
})
afterEach(() => cluster.close())

const own = new Error('the database refuses the token')

test.each([
  ['returns', () => 'late', []],
  ['passes its signal on', untilEnd, []],
  ['asserts that it leads', (term) => term.assertLeading(), []],
  ['throws an error of its own', () => Promise.reject(own), [[own], [own]]],
])('campaigns again after each lost term, whose body %s', async (_, end, reports) => {
  const tokens = []
  const result = await election.lead('me', async (term) => {
    if (tokens.push(term.token) === 3) return await election.leader()
    await cluster.makeLost('s', 'x')
    return await end(term)
  })
  expect(result).toEqual({ token: tokens[2], about: 'me' })
  expect(tokens[0] < tokens[1] && tokens[1] < tokens[2]).toBe(true)
  expect(reported.mock.calls).toEqual(reports)
  expect(await election.leader()).toBeUndefined()
})

test('campaigns only when the last body has ended', async () => {
  const steps = []
  await election.lead('me', async () => {
    if (steps.push('begins') > 1) return
    await cluster.makeLost('s', 'x')
    await delay(50)
    steps.push(await election.leader())
  })
  expect(steps).toEqual(['begins', undefined, 'begins'])
})

test('an error within the term ends the call', async () => {
  await expect(election.lead('me', () => Promise.reject(own))).rejects.toBe(own)
  expect(await election.leader()).toBeUndefined()
})

test('after an abort of its signal it does not campaign again', async () => {
  const stop = new AbortController()
  const leading = election.lead('me', { signal: stop.signal }, async () => {
    stop.abort()
    await cluster.makeLost('s', 'x')
    return 7
  })
  await expect(leading).rejects.toMatchObject({ code: 'lock-lost', hasResult: true, result: 7 })
})

test.for([undefined, { drainMs: 0 }, { drainMs: 5_000 }])(
  'close(%j) resolves the calls of leader and standby, and refuses the next one',
  async (how) => {
    const [leader, standby] = [await cluster.connect(), await cluster.connect()]
    const body = vi.fn(untilEnd)
    const calls = [leader, standby].map((one) => electionOf(one).lead('me', body))
    await expect.poll(() => body).toHaveBeenCalled()
    await standby.close(how)
    await leader.close(how)
    expect(await Promise.all(calls)).toEqual([undefined, undefined])
    expect(body).toHaveBeenCalledOnce()
    // So a loop around `lead` ends.
    for (const one of [leader, standby])
      await expect(electionOf(one).lead('me', body)).rejects.toMatchObject({
        code: 'session-closed',
        reason: 'asked',
      })
  },
)

test('close hides no error of the body', async () => {
  const leading = election.lead('me', async ({ signal }) => {
    await Promise.all([once(signal, 'abort'), void cluster.close()])
    throw own
  })
  await expect(leading).rejects.toBe(own)
})

test.each(['"', '\\', '\n', '\0', '7 ', 'ü', '😀'])('about takes 980 bytes of %j', async (part) => {
  const about = part.repeat(980 / Buffer.byteLength(part))
  expect(await election.lead(about, () => election.leader())).toMatchObject({ about })
  await expect(election.lead(`${about}x`, vi.fn())).rejects.toThrow('at most 980 bytes')
})

test('a text that fits as JSON is written as 0.4.0 reads it', async () => {
  const about = JSON.stringify({ host: 'a', port: 1 })
  await election.lead(about, async ({ token }) => {
    await using follower = await cluster.lockspace('s').acquire('x', { mode: 'CR', useValue: true })
    expect(follower.read(json()).value).toEqual({ token: String(token), about })
  })
})
