// @module-tag slow
/** A user loses a lockspace: it may give up there, takes nothing, and keeps all else. */
import { fileLocks } from '@holdfast/client/files'
import { webLocks } from '@holdfast/client/web-locks'
import { expect, test } from 'vitest'
import { LostRights } from '../../src/rights/lost-rights.ts'
import { User } from '../../src/rights/user.ts'
import { attachRaw, connectRaw } from '../support/raw-client.ts'
import { dashboard, ops, startTeams, startThree, tokenOf, user } from './teams.ts'

const before = user('team', { lock: ['own', 'lost', 'files', 'web-locks'] })
const after = user('team', { lock: ['own'] })
const forbidden = { code: 'forbidden' }
const bytes = (start, end, mode = undefined) => ({
  start,
  length: end - start + 1,
  ...(mode && { mode }),
})
const inWords = ({ mode, start, length }) =>
  `${mode} ${start}-${Number(start) + Number(length) - 1}`

async function atNode(admin) {
  const locks = (await admin.locks()).toSorted((a, b) => Number(a.range.start - b.range.start))
  return locks.map(
    ({ granted, range }) => `${granted === 'PR' ? 'read' : 'write'} ${range.start}-${range.end}`,
  )
}

test('the ranges of a file shrink, split and go down, and the table is that of the node', async () => {
  const { as, change } = await startTeams([before, ops])
  const [file, admin] = [await fileLocks(await as('team')).open('f'), await as('ops')]
  await file.lock(bytes(0, 99, 'write'))
  await change([after, ops])
  const expectHeld = async (...ranges) => {
    expect(file.held.map(inWords)).toEqual(ranges)
    await expect.poll(() => atNode(admin)).toEqual(ranges)
  }
  await file.unlock(bytes(50, 99))
  await expectHeld('write 0-49')
  await file.unlock(bytes(10, 19))
  await expectHeld('write 0-9', 'write 20-49')
  await Promise.all([file.lock(bytes(25, 29, 'read')), file.lock(bytes(30, 34, 'read'))])
  await file.lock(bytes(35, 39, 'read'))
  const left = ['write 0-9', 'write 20-24', 'read 25-39', 'write 40-49']
  await expectHeld(...left)
  const takings = [
    [10, 10, 'write'],
    [5, 22, 'read'],
    [25, 39, 'write'],
    [30, 31, 'write'],
    [70, 80, 'read'],
  ]
  for (const [start, end, mode] of takings)
    await expect(file.lock(bytes(start, end, mode))).rejects.toMatchObject(forbidden)
  await expectHeld(...left)
  await file.unlock()
  await expectHeld()
})

test('a kept lock gets no further use, whether it was idle or in use', async () => {
  const { as, change } = await startTeams([before, ops])
  const cluster = await as('team')
  const [lost, own] = [cluster.lockspace('lost'), cluster.lockspace('own')]
  for (const space of [lost, own]) await space.request('idle', { keep: true }, () => undefined)
  const inUse = await lost.acquire('busy', { keep: true })
  await change([after, ops])
  await cluster.status()
  expect(inUse.held).toBe(true)
  await inUse.unlock()
  for (const name of ['idle', 'busy'])
    await expect(lost.acquire(name, { keep: true })).rejects.toMatchObject(forbidden)
  expect(await (await as('ops')).locks()).toMatchObject([{ resource: { space: 'own' } }])
})

test('a waiting request and a waiting conversion end, and a wait elsewhere goes on', async () => {
  const { as, change } = await startTeams([before, ops])
  const [cluster, admin] = [await as('team'), await as('ops')]
  await admin.lockspace('lost').acquire('x', { mode: 'PR' })
  const inTheWay = await admin.lockspace('own').acquire('x')
  const reader = await cluster.lockspace('lost').acquire('x', { mode: 'PR' })
  const calls = [reader.convert('EX'), (await as('team')).lockspace('lost').acquire('x')]
  const ends = Promise.allSettled(calls)
  const elsewhere = cluster.lockspace('own').acquire('x')
  await expect
    .poll(async () => (await admin.locks()).filter(({ wanted }) => wanted))
    .toHaveLength(3)
  await change([after, ops])
  expect(await ends).toMatchObject([{ reason: forbidden }, { reason: forbidden }])
  expect([reader.held, reader.mode]).toEqual([true, 'PR'])
  await inTheWay.unlock()
  expect((await elsewhere).held).toBe(true)
})

test('a conversion cannot take back what the one before it in the same frame gives up', async () => {
  const { node, change } = await startTeams([before])
  const client = await connectRaw(node.address, tokenOf('team'))
  const terms = { lock: 1, noQueue: false, useValue: false }
  const resource = { space: 'lost', name: 'x' }
  client.say({ kind: 'request', call: 1, resource, mode: 'EX', notify: false, ...terms })
  await client.until('completion')
  await change([after])
  const convert = (call, mode) => ({ kind: 'convert', call, mode, queueFair: false, ...terms })
  client.say(convert(2, 'NL'), convert(3, 'PR'))
  const outcomeOf = (number) => client.heard.find(({ call }) => call === number)?.outcome
  await expect.poll(() => [2, 3].map(outcomeOf)).toEqual(['granted', 'refused'])
  client.channel.close('done')
})

test.for([0, 60_000])(
  'a move costs only the locks of the lost lockspace (%i)',
  async (mayBlockMs) => {
    const { all, as, change } = await startThree([before, ops])
    const [cluster, admin] = [await as('team', { mayBlockMs }), await as('ops', {}, all.slice(1))]
    const space = await cluster.openLockspace('lost')
    const own = await cluster.lockspace('own').acquire('x')
    const parent = await space.acquire('x')
    const below = await Promise.all(
      Array.from({ length: 1_100 }, (_, at) => space.acquire(`${at}`, { parent })),
    )
    const next = admin.lockspace('lost').request('x', () => parent.signal.reason)
    await change([after, ops])
    await all[0].node.leave()
    expect(await next).toMatchObject({
      reason: 'revoked',
      message: expect.stringContaining('lost the right'),
    })
    expect(below.filter(({ held }) => held)).toEqual([])
    await own.convert('PR')
    await space.leave()
    // The recovery lasts as long as the leases of these nodes, so each list is partial.
    const known = () => Array.fromAsync(admin.locks({ onPartial: () => undefined }))
    await expect
      .poll(async () => (await known()).filter(({ resource }) => resource.space === 'lost'))
      .toEqual([])
    expect([own.held, await admin.lockspace('own').tryAcquire('x')]).toEqual([true, undefined])
  },
)

test('the user sees its own locks there, because its quota counts them, and no others', async () => {
  const { as, change } = await startTeams([before, ops])
  const cluster = await as('team')
  for (const one of [cluster, await as('ops')])
    await one.lockspace('lost').acquire('x', { mode: 'PR' })
  await change([after, ops])
  const seen = await Array.fromAsync(cluster.locks({ filter: { details: true } }))
  expect(seen.map(({ program, value, counts }) => [program.user, value, counts])).toEqual([
    ['team', undefined, undefined],
  ])
})

test('a user who may only read can query web locks, also after a forbidden request', async () => {
  const { as, told } = await startTeams([before, dashboard])
  const [locks, reader] = [webLocks(await as('team')), webLocks(await as('dashboard'))]
  await locks.request('job', async () => {
    expect((await reader.query()).held).toMatchObject([{ name: 'job' }])
    await reader.query()
    expect(told('forbidden')).toHaveLength(1)
    await expect(reader.request('x', () => undefined)).rejects.toMatchObject(forbidden)
    expect((await reader.query()).held).toMatchObject([{ name: 'job' }])
  })
})

test('a lock that stays behind in a move is free only when its client has given it up', async () => {
  const { node, as, change } = await startTeams([before, ops])
  const [secret, resource] = ['0123456789abcdef', { space: 'lost', name: 'x' }]
  const lock = { lock: 1, resource, mode: 'EX', notify: false }
  const first = await connectRaw(node.address, tokenOf('team'))
  first.say({ kind: 'ticket', call: 0, outliveMs: 0, ticket: `v2-lasting-${secret}` })
  first.say({ kind: 'request', call: 1, noQueue: false, useValue: false, ...lock })
  await first.until('completion')
  await change([after, ops])
  const next = await attachRaw(node.address, tokenOf('team'), secret, 1)
  next.say(
    { kind: 'reclaim', call: 2, entries: [lock], places: [] },
    { kind: 'reclaims-end', call: 3 },
  )
  expect(await next.until('revoking')).toMatchObject({ locks: [1] })
  await next.until('resumed')
  const space = (await as('ops')).lockspace('lost')
  expect(await space.tryAcquire('x')).toBeUndefined()
  next.say({ kind: 'give-up', call: 4, locks: [1] })
  expect((await space.acquire('x')).held).toBe(true)
})

test('a split cannot take back what an unlock in the same frame gives up, nor another mode', async () => {
  const { node, change } = await startTeams([before])
  const client = await connectRaw(node.address, tokenOf('team'))
  const [resource, range] = [
    { space: 'lost', name: 'x' },
    { start: 0n, end: 9n },
  ]
  const terms = { resource, range, mode: 'PR', owner: 'me', anyOrder: true, noQueue: false }
  const request = (call, more = {}) => ({
    kind: 'request',
    call,
    lock: call,
    useValue: false,
    notify: false,
    ...terms,
    ...more,
  })
  client.say(request(1))
  await client.until('completion')
  await change([after])
  client.say(request(2, { alternateCW: true }), { kind: 'unlock', call: 3, lock: 1 }, request(4))
  const outcomeOf = (number) => client.heard.find(({ call }) => call === number)?.outcome
  await expect.poll(() => [2, 3, 4].every(outcomeOf)).toBe(true)
  expect([2, 3, 4].map(outcomeOf)).toEqual(['refused', 'unlocked', 'refused'])
  client.channel.close('done')
})

/** A session with one waiting call in the lockspace `lost`. */
function losingSession() {
  const [passed, told] = [[], []]
  const session = {
    user: new User(after),
    placesOf: () => [[1, { space: 'lost', pendingCall: 2 }]],
    pass: (call) => passed.push(call),
    notify: (event) => told.push(event),
  }
  return { session, passed, told, lost: new LostRights(session) }
}

test('a call that has waited through a move is cancelled when the route serves', () => {
  const { lost, passed } = losingSession()
  lost.eventsFor({ kind: 'resumed' })
  expect(passed).toMatchObject([{ kind: 'cancel', lock: 1 }])
})

test('a lockspace that stayed behind in a move takes no lock before it is left, whatever the rights', () => {
  const { session, lost, told } = losingSession()
  lost.takeForbidden({ kind: 'open-space', call: 0, space: 'lost', again: true }, { reason: 'no' })
  session.user = new User(before)
  const request = { kind: 'request', call: 4, lock: 3, resource: { space: 'lost', name: 'x' } }
  const calls = [request, { kind: 'leave-space', call: 5, space: 'lost' }, request]
  expect(calls.map((call) => lost.takeWithheld(call))).toEqual([true, true, false])
  expect(told).toMatchObject([{ code: 'forbidden' }, { outcome: 'left' }])
})
