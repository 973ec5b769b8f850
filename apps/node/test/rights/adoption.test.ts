/** An adoption adds no lock, so a limit that counts the orphan does not refuse it. */
import { type Cluster, handOver, redeem } from '@holdfast/client'
import { expect, test } from 'vitest'
import { billing, payroll, startTeams, startThree } from './teams.ts'

const FULL = { code: 'lock-quota' }
const withQuota = (locks: number) => [{ ...billing, quota: { locks } }, payroll]

async function leave(cluster: Cluster, names: string[]): Promise<void> {
  for (const name of names) await cluster.lockspace('shared').acquire(name, { persistent: true })
  await cluster.close()
}

test('a user with a quota of one adopts and redeems its only lock, and gets no second', async () => {
  const { as } = await startTeams(withQuota(1))
  await leave(await as('billing'), ['own'])
  await leave(await as('payroll'), ['foreign'])
  const space = (await as('billing')).lockspace('shared')
  await expect(space.acquireOrphan('foreign')).rejects.toMatchObject(FULL)
  await expect(space.acquire('own')).rejects.toMatchObject(FULL)
  const lock = await redeem(space, await handOver(await space.acquireOrphan('own')))
  await expect(space.acquire('second')).rejects.toMatchObject(FULL)
  await lock.unlock()
  await space.acquire('second')
})

test('an orphan and its adopter count as one while a remote master decides', {
  tags: 'slow',
}, async () => {
  const { as, all } = await startThree(withQuota(3))
  const names = ['a', 'b']
  const master = (await as('payroll', {}, [all[1]])).lockspace('shared')
  for (const name of names) await master.acquire(name, { mode: 'NL' })
  await leave(await as('billing', {}, [all[0]]), names)
  const space = (await as('billing', {}, [all[0]])).lockspace('shared')
  await Promise.all([...names.map((name) => space.acquireOrphan(name)), space.acquire('c')])
  await expect(space.acquire('d')).rejects.toMatchObject(FULL)
})

test('a full node lets a program adopt its orphans', async () => {
  const { as } = await startTeams([billing], { limits: { locksMax: 2, sessionLeaseMs: 3_600_000 } })
  await leave(await as('billing'), ['a', 'b'])
  const space = (await as('billing')).lockspace('shared')
  await expect(space.acquire('c')).rejects.toMatchObject(FULL)
  await Promise.all(['a', 'b'].map((name) => space.acquireOrphan(name)))
})
