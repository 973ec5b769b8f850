/** Which connections of a user count for its quota, and which token `sessions` shows for them. */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { tokenIdOf } from '../../src/rights/users.ts'
import { connectRaw } from '../support/raw-client.ts'
import { billing, ops, startTeams, startThree, tokenOf } from './teams.ts'

const single = { ...billing, quota: { sessions: 1 } }
const SECRET = '0123456789abcdef0123456789abcdef'
const ticket = (secret) => ({
  kind: 'ticket',
  call: 0,
  outliveMs: 0,
  ticket: `v2-lasting-${secret}`,
})
const attach = (secret) => ({ kind: 'attach', call: 0, secret, route: 2, locks: 0, outliveMs: 0 })
const spare = { kind: 'spare', call: 0 }

/** A link to the only member, which is also its home. */
async function linkTo({ address }) {
  const { channel } = await connectRaw(address, tokenOf('ops'))
  const { incarnation } = channel.remote
  channel.close('done')
  return { kind: 'link', call: 0, secret: SECRET, route: 1, home: incarnation, host: incarnation }
}

/** A connection that says this, and the node's answer to its ping. */
async function dial({ address }, call) {
  const client = await connectRaw(address, tokenOf('billing'))
  client.say(call, { kind: 'ping', call: 1, sent: 1 })
  return { ...client, answer: await client.until('pong', 'closed') }
}

test.for(['spare', 'link', 'attach'])(
  'a connection with `%s` leaves the quota of sessions free',
  async (kind) => {
    const { node, as } = await startTeams([single, ops])
    const call = { spare, link: await linkTo(node), attach: attach(SECRET) }[kind]
    await expect.poll(async () => (await dial(node, call)).answer.kind).toBe('pong')
    expect(await Array.fromAsync((await as('billing')).sessions())).toHaveLength(1)
    await expect(as('billing')).rejects.toThrow('quota of sessions')
  },
)

test('at its quota a user may still open a spare and a link, and connect its session again', async () => {
  const { node } = await startTeams([single, ops])
  await dial(node, ticket(SECRET))
  for (const call of [spare, await linkTo(node), attach(SECRET)])
    await expect.poll(async () => (await dial(node, call)).answer.kind).toBe('pong')
  const other = await dial(node, spare)
  other.say(attach('the0secret0of0another'))
  expect((await other.until('closed', 'attached')).detail).toContain('quota of sessions')
})

test('the connections that do not count have a limit, too', async () => {
  const { node } = await startTeams([single])
  for (let count = 0; count < 64; count += 1)
    expect((await dial(node, spare)).answer.kind).toBe('pong')
  expect((await dial(node, spare)).answer.detail).toContain('has 64 connections')
})

test('a spare connection ends with its token', async () => {
  const { node, change } = await startTeams([billing])
  const client = await dial(node, spare)
  await change([{ ...billing, tokens: [tokenOf('next')] }])
  expect((await client.until('closed')).detail).toContain('does not have this token')
})

test('`sessions` of each node marks a token that is removed, until it is back', async () => {
  const { all, as, change } = await startThree([billing, ops])
  const [, admin] = [await as('billing'), await as('ops', {}, all.slice(1))]
  const shown = async () => {
    const sessions = await Array.fromAsync(admin.sessions())
    const { program, isTokenRemoved } = sessions.find((one) => one.program.user === 'billing')
    return [program.tokenId, isTokenRemoved]
  }
  await change([{ ...billing, tokens: [tokenOf('next')] }, ops])
  await expect.poll(shown).toEqual([tokenIdOf(tokenOf('billing')), true])
  await change([billing, ops])
  await expect.poll(shown).toEqual([tokenIdOf(tokenOf('billing')), undefined])
})

test.for([0, 60_000])(
  '`sessions` shows the new token of a program that runs on (%i)',
  async (mayBlockMs) => {
    const { as, change } = await startTeams([billing, ops])
    let token = tokenOf('billing')
    const [cluster, admin] = [
      await as('billing', { token: () => `${token}\n`, mayBlockMs }),
      await as('ops'),
    ]
    const lock = await cluster.lockspace('billing').acquire('x')
    const shown = async () => (await Array.fromAsync(admin.sessions()))[0].program.tokenId
    await change([{ ...billing, tokens: [token, tokenOf('next')] }, ops])
    expect(await shown()).toBe(tokenIdOf(token))
    token = tokenOf('next')
    await expect.poll(shown).toBe(tokenIdOf(token))
    expect(lock.held).toBe(true)
  },
)

test('the token of another user changes nothing', async () => {
  const { node, as } = await startTeams([billing, ops])
  const client = await dial(node, ticket(SECRET))
  const tokenDigest = createHash('sha256').update(tokenOf('ops')).digest('hex')
  client.say({ kind: 'ping', call: 2, sent: 2, tokenDigest }, { kind: 'purge', call: 3 })
  expect(await client.until('refused', 'purged')).toMatchObject({ code: 'forbidden' })
  const [{ program }] = await Array.fromAsync((await as('ops')).sessions())
  expect(program).toMatchObject({ user: 'billing', tokenId: tokenIdOf(tokenOf('billing')) })
})
