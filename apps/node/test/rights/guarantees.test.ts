// @module-tag slow
/** Rights limit where a user may lock, and not what its locks survive. */
import { handOver, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { expect, test, vi } from 'vitest'
import { each, fields, show } from '../../src/rights/redactor.ts'
import { billing, ops, startThree, user } from './teams.ts'

const NIGHTLY = { atLeastMs: 600_000 }
const users = [
  ops,
  billing,
  user('anywhere', { lock: ['*'] }),
  user('capped', { lock: ['billing'], quota: { sessions: 5, locks: 5 } }),
]

async function start(timing?: 'wan') {
  const three = await startThree(users, { timing, limits: {} })
  for (const { node } of three.all)
    await expect.poll(() => node.status()).toMatchObject({ active: true, votes: { heard: 3 } })
  return three
}

test('the tickets and markers of each user survive their node', async () => {
  using warn = vi.spyOn(process, 'emitWarning')
  const { all, as } = await start()
  const tickets = new Map<string, string>()
  for (const { name } of users) {
    await using cluster = await as(name, {}, all.slice(2))
    const space = cluster.lockspace('billing')
    tickets.set(name, await handOver(await space.acquire(name), { withinMs: 600_000 }))
    expect(await runOnce(space, `job-${name}`, NIGHTLY, String)).toBe(true)
  }
  expect(warn).not.toHaveBeenCalled()
  await all[2].node.close()
  await expect
    .poll(() => all[0].node.status())
    .toMatchObject({ active: true, members: { length: 2 } })
  for (const [name, ticket] of tickets) {
    const space = (await as(name, {}, all.slice(0, 2))).lockspace('billing')
    expect((await space.tryAcquire(name))?.name, name).toBeUndefined()
    expect(await runOnce(space, `job-${name}`, NIGHTLY, String), name).toBe(false)
    await (await redeem(space, ticket)).unlock()
  }
})

test('a busy program of a limited user gets links', async () => {
  const space = (await (await start('wan')).as('billing')).lockspace('billing')
  const burst = async () => {
    const sessions = new Set<string>()
    for (let at = 0; at < 200; at += 1)
      await space.request(`n${at}`, ({ handle }) => sessions.add(handle.session))
    return sessions.size
  }
  await expect.poll(burst).toBe(3)
})

test('a field without a rule, as from a newer node, stays hidden at any depth', () => {
  const redact = fields({ list: each(fields({ known: show })) })
  expect(redact({ list: [{ known: 0, more: 1 }], more: 1 })).toEqual({ list: [{ known: 0 }] })
})
