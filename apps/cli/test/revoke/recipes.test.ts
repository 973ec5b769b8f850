// @module-tag extended
/** `why` and `release` take the names that programmers have given to semaphores and jobs. */
import { once } from 'node:events'
import { handOver } from '@holdfast/client'
import { runOnce, semaphore } from '@holdfast/client/recipes'
import { expect, onTestFinished, test } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'
import { startCommand } from '../support/running.ts'

const open = await startOneNode()
// Loading the command can stall this process, and its node, for so long that locks are lost.
await holdfast('why', 'nothing')
const work = ({ signal }) => once(signal, 'abort')
const begin = (...calls: readonly unknown[]) => void Promise.allSettled(calls)
async function said(...words: readonly string[]) {
  const { stdout, stderr } = await holdfast(...words)
  return (stdout + stderr).replace(/\s+/g, ' ')
}
function run(...words: readonly string[]) {
  const running = startCommand(['run', ...words, 'sleep', '600'])
  onTestFinished(() => void running.child.kill('SIGKILL'))
  return running
}

test.each([1, 2])('`why` follows a wait through a full semaphore of %i', async (slots) => {
  await using hung = await open('hung')
  await using exporter = await open('exporter')
  await using web = await open('web')
  const name = `through${slots}`
  await hung.lockspace(name).acquire('order/42')
  const [inner, outer] = [exporter.lockspace(name), web.lockspace(name)]
  if (slots > 1) await semaphore(outer, 'exports', { slots }).acquire()
  await semaphore(inner, 'exports', { slots }).acquire()
  begin(inner.acquire('order/42'))
  await outer.acquire('page')
  begin(semaphore(outer, 'exports', { slots }).request(work))
  const chain = /is a semaphore.* held by exporter.* waits for EX on \w+\/order\/42.* held by hung/
  for (const start of ['exports', 'page', `exports/${slots}`])
    await expect.poll(() => said('why', `${name}/${start}`)).toMatch(chain)
})

test('`why` names the dead waiters of a semaphore', { timeout: 90_000 }, async () => {
  await using shop = await open('shop')
  const pool = semaphore(shop.lockspace('default'), 'dead', { slots: 2 })
  const slots = [await pool.acquire(), await pool.acquire()]
  const waiters = [1, 2, 3].map((at) => run('--slots=2', `--name=job ${at}`, 'dead'))
  await expect.poll(() => said('why', 'dead'), { timeout: 70_000 }).toContain('3 wait')
  expect(await said('why', 'dead')).not.toContain('died')
  for (const { child } of waiters) child.kill('SIGKILL')
  await Promise.all(waiters.map(({ ended }) => ended))
  await Promise.all(slots.map((slot) => slot.unlock()))
  expect(await said('why', 'dead')).toMatch(
    /0 of 2 in use.* 3 programs have places at default\/dead, but have died.* such as job \d/,
  )
})

test('`release` takes one slot of a semaphore, or all, and the waiters get them', async () => {
  await using one = await open('one')
  await using two = await open('two')
  const [first, second] = [one, two].map((each) =>
    semaphore(each.lockspace('shop'), 'exports', { slots: 2 }),
  )
  const take = async (pool) => {
    const slot = await pool.acquire()
    slot.signal.addEventListener('abort', () => slot.release())
    return slot
  }
  const slots = [await take(first), await take(first)]
  const [next, last] = [take(second), take(second)]
  expect((await holdfast('release', 'shop/exports')).code).toBe(64)
  expect(await said('release', 'shop/exports')).toMatch(/is a semaphore.* shop\/exports\/2: one/)
  expect(await said('release', 'exports')).toContain('Name it as: --space shop exports')
  expect((await holdfast('release', 'shop/exports/2', '--force', '--yes')).code).toBe(0)
  const third = await next
  expect([...slots, third].map(({ held }) => held)).toEqual([true, false, true])
  expect((await holdfast('release', 'exports', '--space=shop', '--force', '--yes')).code).toBe(0)
  expect([slots[0], third, await last].map(({ held }) => held)).toEqual([false, false, true])
})

test('a slot that is a ticket is freed with its semaphore, and offered without a label', async () => {
  await using cluster = await open('shop')
  const pool = semaphore(cluster.lockspace('post'), 'vans', { slots: 2 })
  const giver = await open('giver')
  const slot = await semaphore(giver.lockspace('post'), 'vans', { slots: 2 }).acquire()
  await handOver(slot, { withinMs: 600_000 })
  await giver.close()
  expect(await said('why', 'post/vans')).toContain('a hand-over ticket has 1 slot')
  // Without a label, nothing shows whether this is a slot.
  await handOver(await cluster.lockspace('post').acquire('bikes/1'), { withinMs: 600_000 })
  expect(await said('release', 'post/bikes')).toContain('ticket on post/bikes/1')
  begin(pool.request(work))
  await expect.poll(() => said('why', 'post/vans')).toContain('2 of 2 in use')
  expect((await holdfast('release', 'post/vans', '--force', '--yes')).code).toBe(0)
  expect((await pool.acquire({ weight: 2, timeoutMs: 5_000 })).held).toBe(true)
})

test.each(['report', 'x'.repeat(254)])(
  'a failed job runs again after `release`: %#',
  async (job) => {
    await using cluster = await open('shop')
    const terms = { atLeastMs: 600_000 }
    let runs = 0
    const fail = () => Promise.reject(new Error(`run ${++runs}`))
    const attempt = () =>
      runOnce(cluster.lockspace('cron'), job, fail, terms).catch(() => undefined)
    for (const _ of [1, 2]) await attempt()
    expect(await said('why', `cron/${job}`)).toMatch(/runOnce marker.* holdfast release/)
    expect(await said('release', `cron/${job}`, '--force', '--yes')).toContain('can then run again')
    await attempt()
    expect(runs).toBe(2)
  },
)

test('`run --name` names the holder', { timeout: 60_000 }, async () => {
  run('--name', 'ci 812', 'staging')
  await expect.poll(() => said('locks'), { timeout: 40_000 }).toContain('ci 812')
  for (const command of ['why', 'show'])
    expect(await said(command, 'staging')).toContain('ci 812 on')
  for (const name of ['', 'x'.repeat(65)])
    expect(await said('run', '--name', name, 'other', 'true')).toContain('1 to 64 characters')
})
