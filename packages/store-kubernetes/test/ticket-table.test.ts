/** Where the ticket table is, under Roles that change. `pnpm test:extended stores` runs nodes so on a real API server. */
import { spawnSync } from 'node:child_process'
import { kubernetes } from '@holdfast/store-kubernetes'
import { beforeEach, expect, test } from 'vitest'
import { fail, pass, startMock } from './mock-server.ts'

const NAME = 'c.tickets'
const { signal } = new AbortController()
const tableOf = (stamp: string) => ({
  stamp,
  text: JSON.stringify({ kind: 'tickets', fence: stamp, list: { items: [`ticket-${stamp}`] } }),
})
const hasOpenssl = spawnSync('openssl', ['version']).status === 0
beforeEach(({ skip }) => skip(!hasOpenssl, 'needs openssl'))

async function setUp() {
  const mock = await startMock()
  const node = () => kubernetes(mock.options)
  return {
    ...mock,
    read: (store = node()) => store.read(NAME, signal),
    swap: (from: string | undefined, to: string) => node().swap(NAME, from, tableOf(to), signal),
    isInline: () => atob(mock.secret.data[`record.${NAME}`]).includes('ticket-'),
    async narrowly<Result>(work: () => Promise<Result>) {
      mock.refused.add('GET')
      return await work().finally(() => mock.refused.clear())
    },
  }
}

test("the record's Secret has no ticket", async () => {
  const { swap, read, isInline } = await setUp()
  expect([await swap(undefined, 'a'), isInline()]).toEqual([true, false])
  expect([await swap('a', 'b'), await swap('a', 'c'), isInline()]).toEqual([true, false, false])
  expect(await read()).toEqual(tableOf('b'))
})

test.for(['GET', 'PATCH'])('it has them only while the Role refuses a %s', async (method) => {
  const { store, swap, read, isInline, refused } = await setUp()
  refused.add(method)
  expect(await swap(undefined, 'a')).toBe(true)
  expect([await read(store), isInline()]).toEqual([tableOf('a'), true])
  refused.clear()
  for (let reads = 0; reads < 30; reads += 1) expect(await read(store)).toEqual(tableOf('a'))
  expect(isInline()).toBe(false)
})

test('a narrowed Role finds the fence and the remedy, and its write counts for all', async () => {
  const { swap, read, narrowly } = await setUp()
  await swap(undefined, 'a')
  const stub = await narrowly(read)
  expect(stub.text).toMatch(/"fence":"a".*"unreadable".*holdfast\.tickets/)
  await swap('a', 'b')
  expect(await narrowly(() => swap(stub.stamp, 'c'))).toBe(false)
  expect(await narrowly(async () => swap((await read()).stamp, 'c'))).toBe(true)
  expect([await swap('b', 'd'), await read()]).toEqual([false, tableOf('c')])
})

test('a restored table brings no ticket back', async () => {
  const { swap, read, tickets } = await setUp()
  await swap(undefined, 'a')
  const backup = { ...tickets.data }
  await swap('a', 'b')
  tickets.data = backup
  const { stamp, text } = await read()
  expect(text).not.toMatch(/ticket-|unreadable/)
  expect([await swap(stamp, 'c'), await read()]).toEqual([true, tableOf('c')])
})

test('a table counts for nothing without the Secret of its record', async () => {
  const { swap, read, secret } = await setUp()
  await swap(undefined, 'a')
  secret.data = {}
  expect(await read()).toBeUndefined()
})

test('an outage does not pass for a narrowed Role', async () => {
  const { swap, read, steps } = await setUp()
  await swap(undefined, 'a')
  steps.push(pass, fail(500))
  await expect(read()).rejects.toThrow('500')
})

const REQUESTS = { absent: 10, inline: 6, moved: 5 }
const races = Object.entries(REQUESTS).flatMap(([place, length]) =>
  ['wide', 'narrow'].flatMap((role) =>
    Array.from({ length }, (_, at) => [place, role, at] as const),
  ),
)

test.for(races)('one swap wins (table %s, %s rival at request %i)', async ([place, role, at]) => {
  const { swap, read, narrowly, steps } = await setUp()
  const first = place === 'absent' ? undefined : 'a'
  if (place === 'inline') await narrowly(() => swap(undefined, 'a'))
  if (place === 'moved') await swap(undefined, 'a')
  const seen = (await narrowly(read))?.stamp
  let hasRivalWon: boolean | undefined
  steps.push(...new Array(at).fill(pass), async (usual) => {
    hasRivalWon = await (role === 'wide' ? swap(first, 'c') : narrowly(() => swap(seen, 'c')))
    await read()
    return usual()
  })
  const hasWon = await swap(first, 'b').catch(() => false)
  expect([hasRivalWon, await read()]).toEqual([!hasWon, tableOf(hasWon ? 'b' : 'c')])
})
