/** The access file changes while programs hold locks. */
import { chmod, rm, writeFile } from 'node:fs/promises'
import { connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { tokenIdOf } from '../../src/rights/users.ts'
import { billing, ops, payroll, startTeams, tokenOf, user } from './teams.ts'

test('a token is replaced without a lost lock, and the node finds the change by itself', async () => {
  const { as, write, change, told } = await startTeams([billing])
  const early = await as('billing')
  const lock = await early.lockspace('billing').acquire('x')
  await write([{ ...billing, tokens: [tokenOf('billing'), tokenOf('next')] }])
  await expect.poll(() => told('access-read')).toHaveLength(2)
  const sessions = await Array.fromAsync((await as('next')).sessions())
  const ids = ['billing', 'next'].map((name) => tokenIdOf(tokenOf(name)))
  expect(sessions.map(({ program }) => program.tokenId)).toEqual(ids)
  expect(told('session-opened')).toMatchObject(ids.map((tokenId) => ({ user: 'billing', tokenId })))
  await change([{ ...billing, tokens: [tokenOf('next')] }])
  await expect(as('billing')).rejects.toThrow(/is the token right/)
  await lock.convert('PR')
  expect(lock.held).toBe(true)
})

test.for([0, 9_000])('a function gives the token of each new session (%i)', async (mayBlockMs) => {
  const { as, change, node } = await startTeams([billing])
  const tokens = [tokenOf('billing'), new Error('sealed'), tokenOf('billing'), tokenOf('next')]
  const token = async () => {
    const next = tokens.length > 1 ? tokens.shift() : tokens[0]
    if (next instanceof Error) throw next
    return `${next}\n`
  }
  const cluster = await as('billing', { token, mayBlockMs, patienceMs: 60_000 })
  const lock = await cluster.lockspace('billing').acquire('x')
  await change([{ ...billing, tokens: [tokenOf('next')] }])
  await using operator = await node.connect()
  await operator.revoke(lock.handle.session)
  await expect.poll(() => lock.held).toBe(false)
  lock.release()
  expect((await cluster.lockspace('billing').acquire('x')).held).toBe(true)
})

test('a function without a token is named in the error', async () => {
  const { node } = await startTeams([])
  await expect(connect(node.address, { token: () => undefined })).rejects.toThrow(
    'the function `token` must return a text',
  )
})

test('a bad or missing file is refused, and the old rights stay', async () => {
  const { as, node, accessFile, told } = await startTeams([billing])
  await writeFile(accessFile, '{ "users": [\n{ "name": "billing", "tokens": [], "lok": [] } ] }')
  await expect(node.reloadAccess()).rejects.toThrow(/line 2: the key "lok" .* did you mean lock/)
  await rm(accessFile)
  await expect(node.reloadAccess()).rejects.toThrow(/cannot be read/)
  expect(told('access-refused')[0].reason).toContain(accessFile)
  expect((await (await as('billing')).lockspace('billing').acquire('x')).held).toBe(true)
})

test('a node does not start with a bad file, or with a transport that knows no users', async () => {
  await expect(startTeams([user('root')])).rejects.toThrow(
    /line 6: .* a token of the node .* HOLDFAST_CLIENT_TOKEN/,
  )
  await expect(startTeams([], { transport: () => undefined })).rejects.toThrow(/^accessFile: /)
})

test.skipIf(process.platform === 'win32')('a file that all can read gets a warning', async () => {
  const { node, accessFile, told } = await startTeams([])
  expect(told('access-exposed')).toEqual([])
  await chmod(accessFile, 0o644)
  await node.reloadAccess()
  expect(told('access-exposed')).not.toEqual([])
})

test('a removed user hears of the loss before the next holder is granted', async () => {
  const { as, change, told } = await startTeams([billing, payroll])
  const removed = await as('billing')
  const lock = await removed.lockspace('shared').acquire('x')
  const next = (await as('payroll')).lockspace('shared').request('x', () => lock.signal.reason)
  lock.signal.onabort = () => lock.release()
  await change([payroll])
  expect(await next).toMatchObject({
    reason: 'revoked',
    message: expect.stringContaining('no user billing'),
  })
  expect(told('revoked')).toMatchObject([{ program: expect.stringContaining('as user billing') }])
  await expect(removed.status()).rejects.toThrow(/is the token right/)
})

test('a user who loses a lockspace keeps its locks, and can only give them up', async () => {
  const { as, change } = await startTeams([billing])
  const cluster = await as('billing')
  const space = cluster.lockspace('shared')
  const [plain, valued] = [
    await space.acquire('a', { mode: 'PR' }),
    await space.acquire('b', { mode: 'PR', useValue: true }),
  ]
  const other = await cluster.lockspace('billing').acquire('c', { mode: 'PR' })
  await change([{ ...billing, lock: ['billing'] }])
  await expect(space.acquire('d')).rejects.toMatchObject({ code: 'forbidden' })
  await expect(plain.convert('EX')).rejects.toMatchObject({ code: 'forbidden' })
  expect([plain.held, plain.mode]).toEqual([true, 'PR'])
  await valued.convert('CR')
  await valued.convert('NL')
  await expect(valued.convert('NL')).rejects.toMatchObject({ code: 'forbidden' })
  await Promise.all([plain.unlock(), valued.unlock(), other.convert('EX')])
})

test('a quota counts the locks, requests and orphans of all sessions of a user', async () => {
  const { as, change } = await startTeams([{ ...billing, quota: { locks: 4 } }, payroll])
  const [gone, one, two] = [await as('billing'), await as('billing'), await as('billing')]
  await gone.lockspace('billing').acquire('orphan', { persistent: true })
  await gone.close()
  await one.lockspace('billing').acquire('held')
  two.lockspace('billing').acquire('held').catch(String)
  const space = two.lockspace('billing')
  const burst = await Promise.allSettled(['a', 'b', 'c'].map((name) => space.acquire(name)))
  expect(burst.map(({ reason }) => reason?.code)).toEqual([undefined, 'lock-quota', 'lock-quota'])
  expect(burst[1].reason.message).toContain(
    'user billing has used up its quota of locks at this node (4)',
  )
  await (await as('payroll')).lockspace('shared').acquire('free')
  await burst[0].value.unlock()
  for (let round = 0; round < 10; round += 1) await space.request('again', () => undefined)
  await change([billing])
  await Promise.all(['a', 'b', 'c'].map((name) => space.acquire(name)))
})

test('a quota of sessions refuses one more, until one has closed', async () => {
  const { as } = await startTeams([{ ...billing, quota: { sessions: 1 } }, ops])
  const first = await as('billing')
  await expect(as('billing')).rejects.toThrow('user billing has used up its quota of sessions')
  await as('ops')
  await first.close()
  await as('billing')
})

test('each node names the members whose files differ from its own', async () => {
  const common = { peerToken: tokenOf('nodes'), quickStart: true, timing: undefined }
  const first = await startTeams([billing, ops], common)
  const peers = [{ node: 'n1', address: first.node.address }]
  const second = await startTeams([ops], { ...common, name: 'n2', peers, join: true })
  const differing = async () =>
    await Promise.all([first, second].map(async ({ node }) => (await node.status()).accessDiffers))
  await expect.poll(differing).toEqual([['n2'], ['n1']])
  await second.change([ops, { ...billing, lock: billing.lock.toReversed() }])
  await expect.poll(differing).toEqual([undefined, undefined])
  await first.as('billing')
  const sessions = await Array.fromAsync((await second.as('ops')).sessions())
  expect(sessions).toContainEqual(
    expect.objectContaining({ node: 'n1', program: expect.objectContaining({ user: 'billing' }) }),
  )
})

test.for(['lock', 'session'])('a revoked %s is freed when its work has ended', async (what) => {
  const { as, node } = await startTeams([billing, payroll])
  await using operator = await node.connect()
  const [holder, rival] = [await as('billing'), await as('payroll')]
  const steps: string[] = []
  let next: unknown
  const work = holder.lockspace('shared').request('x', async ({ handle, signal }) => {
    next = rival.lockspace('shared').request('x', () => steps.push('rival'))
    const told = new Promise((resolve) => signal.addEventListener('abort', resolve))
    await operator.revoke(what === 'lock' ? `${handle.session}#${handle.number}` : handle.session)
    await told
    await new Promise((resolve) => setTimeout(resolve, 300))
    steps.push('rolled back')
  })
  await expect(work).rejects.toMatchObject({ reason: 'revoked' })
  await next
  expect(steps).toEqual(['rolled back', 'rival'])
})
