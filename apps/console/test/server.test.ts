// @module-tag extended
import { once } from 'node:events'
import { request } from 'node:http'
import { expect, test, vi } from 'vitest'
import { deadlock, serve } from './served.ts'

async function statusOf(address: string, options = {}) {
  const [response] = await once(request(address, options).end(), 'response')
  return response.resume().statusCode
}

test('only the whole address opens the console, only from its own page, and only to read', {
  tags: 'slow',
}, async () => {
  await using served = await serve()
  await using other = await serve()
  const { origin, hostname, pathname } = new URL(served.address)
  expect(hostname).toBe('127.0.0.1')
  const cases = [
    [200, {}],
    [200, { headers: { host: 'localhost:9999', 'sec-fetch-site': 'same-origin' } }],
    [403, { path: '/' }],
    [403, { path: '/state' }],
    [403, { path: `${new URL(other.address).pathname}state` }],
    [403, { headers: { host: 'rebound.example' } }],
    [403, { headers: { host: 'localhost.example' } }],
    [403, { headers: { origin: 'http://127.0.0.1:1' } }],
    [403, { headers: { origin: 'null' } }],
    [403, { headers: { 'sec-fetch-site': 'same-site' } }],
    [405, { method: 'POST' }],
    [404, { path: `${pathname}page/../../package.json` }],
    [404, { path: `${pathname}%` }],
    [200, { path: `${pathname}chain?of=%` }],
  ] as const
  for (const [status, options] of cases) {
    const found = await statusOf(origin, { path: `${pathname}state`, ...options })
    expect([options, found]).toEqual([options, status])
  }
})

test('the console shows only what its user may read', { tags: 'slow' }, async () => {
  await using served = await serve(['shop'])
  const program = await served.program('worker')
  for (const space of ['payroll', 'shop']) {
    await program.lockspace(space).acquire('a')
    program.lockspace(space).enqueue({ name: 'a', mode: 'EX', alone: true })
  }
  const ask = async (path) => (await fetch(served.address + path)).text()
  for (const path of ['state', 'locks', 'locks?of=a']) {
    await expect.poll(() => ask(path)).toContain('shop/a')
    expect(await ask(path)).not.toContain('payroll')
  }
  await expect.poll(() => ask('chain?of=["payroll","a"]')).toContain('user dash may not read')
  expect(await ask('chain?of=[1]')).toContain('This link names no lock')
})

test('the console reads no lock that it does not show, and many pages share one query', async () => {
  await using served = await serve()
  const space = (await served.program('worker')).lockspace('shop')
  for (let at = 0; at < 100_000; at += 1) await space.acquire(`order/${at}`)
  const { home } = (await served.cluster
    .lockspace('shop')
    .enqueue({ name: 'a', mode: 'NL' })) as never
  const asked = vi.spyOn(home, 'ask')
  const ask = async (path) => (await fetch(served.address + path)).json()
  await Promise.all(Array.from({ length: 10 }, () => ask('locks')))
  await expect.poll(async () => (await ask('state')).use.value?.held).toBe(100_000)
  await expect.poll(async () => (await ask('locks?of=r/99999')).value?.rows).toHaveLength(1)
  const reports = await Promise.all(asked.mock.results.map(({ value }) => value))
  expect(reports.flatMap(({ locks = [] }) => locks).length).toBeLessThan(200)
})

test('a lock with thousands of waiters has one row, below a circle', async () => {
  await using served = await serve()
  const [stuck, web, tasks] = await Promise.all(
    ['stuck', 'web', 'tasks'].map(async (name) => (await served.program(name)).lockspace('shop')),
  )
  await stuck.acquire('hot')
  for (let at = 0; at < 2_000; at += 1) web.enqueue({ name: 'hot', mode: 'EX', alone: true })
  await web.whoHas('hot')
  await deadlock([tasks, 'x'], [tasks, 'y'])
  const ask = async (path) => (await fetch(served.address + path)).json()
  const hot = { name: 'shop/hot', holder: { program: 'stuck' }, waiting: 2_000 }
  await expect
    .poll(async () => (await ask('state')).use.value)
    .toMatchObject({
      waiting: 2_002,
      waits: { rows: [{ isInCircle: true }, { isInCircle: true }, hot] },
      circles: { rows: [{ programs: ['tasks'] }] },
      isPartial: false,
    })
  await expect
    .poll(async () => (await ask('locks')).value?.rows)
    .toMatchObject([hot, { name: 'shop/x' }, { name: 'shop/y' }])
  await expect
    .poll(async () => (await ask('chain?of=["shop","hot"]')).value?.boxes.map(({ title }) => title))
    .toEqual(['shop/hot', '1,999 more calls', 'web', 'stuck'])
})
