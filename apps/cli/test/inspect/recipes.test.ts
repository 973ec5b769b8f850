// @module-tag extended
import { handOver } from '@holdfast/client'
import { fileLocks } from '@holdfast/client/files'
import { leaderElection, readWriteLock, runOnce, semaphore } from '@holdfast/client/recipes'
import { webLocks } from '@holdfast/client/web-locks'
import { expect, test } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'

const open = await startOneNode()
const work = ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve))
const begin = (...calls: readonly unknown[]) => void Promise.allSettled(calls)
const said = async (...words: readonly string[]) => (await holdfast(...words)).stdout
const flat = (text: string) => text.replace(/\s+/g, ' ')

const jobs = (count: number, slots: number) => (space) =>
  begin(...Array.from({ length: count }, () => semaphore(space, 'it', { slots }).request(work)))
const twice = (call) => (space, cluster) => begin(call(space, cluster), call(space, cluster))

test.each([
  [
    'full',
    jobs(5, 3),
    /3 of 3 in use, 2 wait .* semaphore/,
    'is a semaphore: 3 of 3 in use, 2 wait',
  ],
  ['large', jobs(13, 12), /12 of 12 in use, 1 waits /, 'has 12 slots'],
  ['roomy', jobs(2, 3), /2 of 3 in use /, 'A slot is free'],
  [
    'lead',
    twice((space) => leaderElection(space, 'it').lead('me', work)),
    / leader .* 1 .* election/,
    'is the leader',
  ],
  [
    'cron',
    twice((space) => runOnce(space, 'it', work, { atLeastMs: 0, takeOver: true })),
    /[^+]. EX .* 1 .* runOnce/,
    'runs the job',
  ],
  [
    'read',
    (space) => readWriteLock(space, 'it').read(() => 1),
    /\(kept\) read .* read-write/,
    'between uses',
  ],
  [
    'web',
    twice((_, cluster) => webLocks(cluster, 'web').request('it', work)),
    /exclusive .* 1 .* web lock/,
    'web lock',
  ],
  [
    'disk',
    async (_, cluster) =>
      (await fileLocks(cluster, { lockspace: 'disk' }).open('it')).lock({
        mode: 'write',
        length: 8,
      }),
    /write 0-7 .* file/,
    '(0-7)',
  ],
])('a recipe is one healthy row: %s', async (name, start, row, why) => {
  await using cluster = await open('shop')
  await start(cluster.lockspace(name), cluster)
  await expect.poll(async () => flat(await said('locks'))).toMatch(row)
  expect((await said('locks')).split(`${name}/`)).toHaveLength(2)
  expect(await said('status')).toContain('All is well.')
  const text = flat(await said('why', 'it'))
  expect(text).toContain(why)
  expect(text).not.toMatch(/holdfast |cycle/)
})

test('a web lock has the name that its program wrote', async () => {
  await using cluster = await open('shop')
  const locks = webLocks(cluster, 'pages')
  for (const _ of [0, 1]) begin(locks.request('home', work))
  await locks.query()
  for (const line of ['locks', 'why home', 'why pages/home', 'show --space pages home']) {
    const text = await said(...line.split(' '))
    expect(text).toMatch(/pages\/home.*shop/s)
    expect(text).not.toContain('all >')
  }
  expect(await said('show', 'pages/all > home')).toContain('pages/home is held by')
})

test('independent requests on numbered names are no semaphore and no deadlock', async () => {
  await using one = await open('web')
  await using two = await open('web')
  const spaces = [one.lockspace('shop'), two.lockspace('shop')]
  for (const turn of [0, 1]) {
    for (const [at, space] of spaces.entries()) {
      const name = `order/${1 + (at ^ turn)}`
      begin(space.request(name, work))
      await space.whoHas(name)
    }
  }
  const text = (await said('status')) + (await said('why', 'shop/order/1'))
  expect(text).toMatch(/^shop\/order\/2 +web/m)
  expect(text).not.toMatch(/semaphore|cycle|deadlock|stuck|release|end-session/)
})

test('sessions that each act as one party form a cycle', async () => {
  await using one = await open('one')
  await using two = await open('two')
  const spaces = await Promise.all(
    [one, two].map((each) => each.openLockspace('vms', { attributes: { deadlockMs: 600_000 } })),
  )
  for (const [at, space] of spaces.entries())
    await space.enqueue({ name: `${at}`, mode: 'EX' }).completion
  for (const [at, space] of spaces.entries()) space.enqueue({ name: `${1 - at}`, mode: 'EX' })
  await expect.poll(() => said('why', 'vms/0')).toContain('a deadlock')
})

test('only an abandoned orphan gets the advice to release it', async () => {
  const cluster = await open('shop')
  const space = cluster.lockspace('left')
  await handOver(await space.acquire('parcel'))
  await runOnce(space, 'nightly', () => 1, { atLeastMs: 600_000 })
  await (await space.acquire('lost', { persistent: true })).unlock({ orphan: true })
  await cluster.close()
  expect(await said('why', 'left/lost')).toContain('holdfast release')
  for (const [name, what] of [
    ['parcel', 'a hand-over ticket'],
    ['nightly', 'a runOnce marker'],
  ]) {
    expect(await said('locks')).toContain(what)
    const why = await said('why', `left/${name}`)
    expect(why).toContain(what)
    expect(why).not.toContain('orphan')
    expect(why.includes('To repeat a failed run: holdfast release')).toBe(name === 'nightly')
  }
})

test('an orphan beside the NL parent of healthy work gets no advice to release it', async () => {
  await using cluster = await open('shop')
  const space = cluster.lockspace('tree')
  await (await space.acquire('table', { mode: 'PR', persistent: true })).unlock({ orphan: true })
  await space.acquire('row', { parent: await space.acquire('table', { mode: 'NL' }) })
  const why = await said('why', 'tree/table')
  expect(why).toContain('An orphan stays')
  expect(why).not.toContain('release')
})
