/** The user billing tries each kind of call on the lockspace payroll. */
import { ForbiddenError } from '@holdfast/client'
import { leaderElection, runOnce, semaphore } from '@holdfast/client/recipes'
import { webLocks } from '@holdfast/client/web-locks'
import { expect, test } from 'vitest'
import { authorize } from '../../src/rights/authorize.ts'
import { visibleTo } from '../../src/rights/redact.ts'
import { User } from '../../src/rights/user.ts'
import { attachRaw } from '../support/raw-client.ts'
import { billing, dashboard, ops, payroll, startTeams, tokenOf, user } from './teams.ts'

const salary = new TextEncoder().encode('salary')
const asText = (value) => JSON.stringify(value, (_, v) => (typeof v === 'bigint' ? `${v}` : v))

async function scene(more = []) {
  const teams = await startTeams([billing, payroll, dashboard, ops, ...more])
  const [ours, theirs] = [await teams.as('billing'), await teams.as('payroll')]
  const secret = await theirs.lockspace('payroll').acquire('secret', { useValue: true })
  await secret.convert('PR', { value: salary })
  const gone = await teams.as('payroll')
  await gone.lockspace('payroll').acquire('secret-orphan', { persistent: true })
  await gone.close()
  const own = await ours.lockspace('billing-eu').acquire('invoice')
  return { ...teams, ours, theirs, secret, own }
}

test('each call on the lockspace of another team is forbidden, and changes nothing', async () => {
  const { ours, own, secret, as, told } = await scene()
  const space = ours.lockspace('payroll')
  const resource = { space: 'payroll', name: 'secret' }
  const calls = [
    () => space.acquire('secret', { mode: 'NL', useValue: true }),
    () => space.tryAcquire('free'),
    () => space.request('free', { keep: true }, () => undefined),
    () => space.acquireOrphan('secret-orphan', { mode: 'EX' }),
    () => space.whoHas('secret'),
    () => space.purge(),
    () => ours.openLockspace('payroll'),
    () => ours.openLockspace('payroll', { create: 'existing', attributes: { valueBytes: 7 } }),
    () => Array.fromAsync(ours.locks({ filter: { resource, details: true } })),
    () => Array.fromAsync(ours.locks({ filter: { resource, below: true } })),
  ]
  for (const call of calls) {
    const error = await call().catch((thrown) => thrown)
    expect(error, String(call)).toMatchObject({ code: 'forbidden' })
    expect(ForbiddenError.is(error)).toBe(true)
    expect(error.message).toMatch(/^user billing may not (lock in|read) the lockspace payroll: /)
  }
  const { session } = secret.handle
  for (const call of [ours.purge(), ours.revoke(session), ours.order('voters 3')]) {
    await expect(call).rejects.toThrow(/^user billing may not .* administrator$/)
  }
  expect(told('forbidden')).toHaveLength(calls.length + 3)
  expect(told('forbidden')[0]).toMatchObject({ user: 'billing', lockspace: 'payroll' })
  expect([own.held, secret.held]).toEqual([true, true])
  await own.convert('PR')
  expect(await (await as('ops')).locks()).toHaveLength(3)
})

test('a reclaim in the lockspace of another team is forbidden, and its route never serves', async () => {
  const { node, secret, told, as } = await scene()
  const client = await attachRaw(node.address, tokenOf('billing'), 'a-secret-of-the-billing', 2)
  const entries = ['billing', 'payroll'].map((space, lock) => ({
    lock,
    resource: { space, name: 'secret' },
    mode: 'PR',
    notify: false,
  }))
  client.say({ kind: 'reclaim', call: 1, entries, places: [] }, { kind: 'reclaims-end', call: 2 })
  expect(await client.until('resumed', 'closed')).toMatchObject({ reason: 'refused' })
  expect(told('forbidden')).toMatchObject([{ call: 'reclaim', lockspace: 'payroll' }])
  expect([secret.held, (await (await as('ops')).locks()).length]).toEqual([true, 3])
})

test('recipes and web locks pass the refusal on, and do not try for ever', async () => {
  const { as } = await startTeams([billing])
  const cluster = await as('billing')
  const space = cluster.lockspace('payroll')
  const calls = [
    () => semaphore(space, 's', { slots: 2 }).acquire(),
    () => runOnce(space, 'job', () => undefined, { atLeastMs: 60_000 }),
    () => leaderElection(space, 'leader').lead('me', () => undefined),
    () => webLocks(cluster).request('x', () => undefined),
    () => webLocks(cluster).query(),
  ]
  for (const call of calls)
    await expect(call(), String(call)).rejects.toMatchObject({ code: 'forbidden' })
})

test('a lock below a parent cannot reach another lockspace', async () => {
  const { ours, own } = await scene()
  const below = ours.lockspace('payroll').acquire('secret', { parent: own })
  await expect(below).rejects.toThrow(/lockspace/)
})

test('no list has a name, a value or a program of another team', async () => {
  const { ours, theirs, secret, as } = await scene()
  await theirs.lockspace('shared').acquire('door')
  ours.lockspace('shared').acquire('door').catch(String)
  const { session } = secret.handle
  const locks = (query) => Array.fromAsync(ours.locks(query))
  const all = await locks({ filter: { details: true }, pageSize: 1 })
  expect(all.map(({ resource }) => resource.name).sort()).toEqual(['door', 'door', 'invoice'])
  expect(all.find(({ queue }) => queue === 'waiting').blockedBy[0].program.name).toBe('payroll-app')
  const sessions = await Array.fromAsync(ours.sessions())
  expect(sessions.map(({ program }) => program.user)).toEqual(['billing'])
  const status = await ours.status()
  expect(status.limitedUser).toBe('billing')
  const bySession = await locks({ filter: { session, details: true } })
  const seen = [all, sessions, status, bySession, await ours.locks()]
  expect(asText(seen)).not.toMatch(/secret|"payroll"/)
  const whole = await Array.fromAsync((await as('dashboard')).locks({ filter: { details: true } }))
  expect(whole.find(({ resource }) => resource.name === 'secret').value.bytes).toEqual(salary)
})

test('the next page of another session shows nothing of its lockspaces', async () => {
  const { ours, theirs } = await scene()
  const filter = { resource: { space: 'payroll', name: 'secret' } }
  await theirs.lockspace('payroll').acquire('secret', { mode: 'NL' })
  await theirs.locks({ filter, pageSize: 1 })[Symbol.asyncIterator]().next()
  const after = `${(await ours.status()).epoch}-${(await ours.status()).members[0].id}-1`
  expect(await Array.fromAsync(ours.locks({ after }))).toEqual([])
})

test('a reader sees the sessions whose lockspaces it may read, and no id of a token', async () => {
  const { as } = await scene([user('audit', { read: ['bill*', 'shared'] })])
  const programs = async (name) =>
    (await Array.fromAsync((await as(name)).sessions())).map(({ program }) => program)
  const [ofAudit, ofDashboard] = [await programs('audit'), await programs('dashboard')]
  expect(ofAudit.map(({ user }) => user)).toEqual(['billing', 'audit'])
  expect(ofDashboard.map(({ user }) => user)).toEqual(['billing', 'payroll', 'audit', 'dashboard'])
  expect(ofDashboard.filter(({ tokenId }) => tokenId)).toMatchObject([{ user: 'dashboard' }])
  expect((await programs('ops')).every(({ tokenId }) => /^\w{8}$/.test(tokenId))).toBe(true)
})

test('a reader takes no lock, and an administrator may do everything', async () => {
  const { as, secret, told } = await scene()
  const space = (await as('dashboard')).lockspace('payroll')
  expect(await space.whoHas('secret')).toContain('payroll-app')
  for (const call of [space.acquire('x', { mode: 'NL' }), space.purge()]) {
    await expect(call).rejects.toMatchObject({ code: 'forbidden' })
  }
  expect(await (await as('root')).purge()).toBe(1)
  await (await as('ops')).revoke(secret.handle.session, 'hangs')
  expect(told('operator-action')).toMatchObject([
    { user: '(client-token)', action: 'purge all lockspaces' },
    { user: 'ops', action: `revoke ${secret.handle.session}` },
  ])
  expect(told('revoked')[0].detail).toMatch(/ as user ops: hangs$/)
})

test.for(['payroll', 'billing/x'])('a deadlock through %s hides that part', async (hidden) => {
  const { as } = await startTeams([billing, payroll])
  const [ours, theirs, third] = [await as('billing'), await as('payroll'), await as('payroll')]
  const shared = await ours.openLockspace('shared', { attributes: { deadlockMs: 10 } })
  await shared.acquire('a', { owner: 'A' })
  await theirs.lockspace('shared').acquire('b', { owner: 'B' })
  await third.lockspace(hidden).acquire('secret', { owner: 'C' })
  theirs.lockspace(hidden).acquire('secret', { owner: 'B' }).catch(String)
  third.lockspace('shared').acquire('a', { owner: 'C' }).catch(String)
  await Promise.all([theirs.locks(), third.locks()])
  const { cycle } = await shared.acquire('b', { owner: 'A', priority: 0 }).catch((error) => error)
  expect(cycle).toBe(
    'owner A waits for EX on shared/b, which owner B holds in EX; owner B waits in a lockspace that user billing may not read',
  )
})

test('a deadlock of tasks hides that part, too', { tags: 'slow' }, async () => {
  const { as } = await startTeams([billing, payroll])
  const [ours, theirs] = [await as('billing', { detectDeadlocks: true }), await as('payroll')]
  const steps = [
    [ours, 'shared', 'a'],
    [theirs, 'shared', 'b'],
    [theirs, 'payroll', 'secret'],
  ] as const
  const holding = steps.map(() => Promise.withResolvers<void>())
  const tasks = steps.map(([program, space, name], at) =>
    program.lockspace(space).request(name, async () => {
      holding[at].resolve()
      await Promise.all(holding.map(({ promise }) => promise))
      const [, nextSpace, next] = steps[(at + 1) % steps.length]
      await program.lockspace(nextSpace).request(next, String)
    }),
  )
  const [{ reason }] = await Promise.allSettled(tasks)
  expect(reason.cycle).toMatch(
    /^[^;]*shared\/b[^;]*; task \S+ waits in a lockspace that user billing may not read$/,
  )
})

test.for(['shutdown', 'constructor', '__proto__'])('the unknown call %s is forbidden', (kind) => {
  const caller = { user: new User(ops), placeOf: () => undefined }
  expect(authorize(caller, { kind, call: 1 })?.reason).toMatch(/^user ops has no right/)
})

test.for([
  ['billing', 'billing', 'billing-eu', 'Billing', 'xbilling'],
  ['billing-*', 'billing-', 'billing', 'a-billing-eu'],
  ['*-eu', 'a-eu', 'a-eu-west'],
  ['a*b*ba', 'abba', 'aba', 'abbax'],
  ['a.b', 'a.b', 'axb'],
  ['é', '\xc3\xa9', 'é'],
])('the pattern %s matches %s', ([pattern, allowed, ...others]) => {
  const one = new User({ name: 'u', lock: [pattern] })
  expect([allowed, ...others, ''].filter((space) => one.mayLock(space))).toEqual([allowed])
})

test.for(['x waits for EX on payroll/y', 'Ä'])(
  'the owner %s hides no part of a deadlock',
  async (owner) => {
    const { as } = await startTeams([billing])
    const shared = await (await as('billing')).openLockspace('shared', {
      attributes: { deadlockMs: 10 },
    })
    await Promise.all([shared.acquire('a', { owner }), shared.acquire('b', { owner: 'B' })])
    shared.acquire('a', { owner: 'B' }).catch(String)
    const { cycle } = await shared.acquire('b', { owner, priority: 0 }).catch((error) => error)
    expect(cycle).toBe(
      `owner ${owner} waits for EX on shared/b, which owner B holds in EX; owner B waits for EX on shared/a, which owner ${owner} holds in EX`,
    )
  },
)

test('a deadlock without its steps, from an earlier release, is told only to a user who reads all', () => {
  const event = { kind: 'completion', outcome: 'deadlock', reason: 'secret', cycle: [{ at: 0 }] }
  const [hidden, whole] = [billing, dashboard].map(
    (one) => visibleTo({ user: new User(one) }, [event])[0],
  )
  expect(hidden.reason).toMatch(/^the call waits in a cycle/)
  expect(whole).toEqual({ kind: 'completion', outcome: 'deadlock', reason: 'secret' })
})
