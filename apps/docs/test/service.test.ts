// @module-tag extended
/** The manual's main example, as three replicas on PostgreSQL. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { hasPostgres, PASSWORD, startPostgres } from '@holdfast/servers'
import getPort from 'get-port'
import pg from 'pg'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startProgram } from './program.ts'

const pathOf = (name: string): string => join(import.meta.dirname, '..', name)
const read = (name: string): string => readFileSync(pathOf(name), 'utf8')
const SERVICE = read('examples/service.mjs')
const PATIENCE = { interval: 100 }
const PERIOD_MS = 2_000

test('the service has at most 35 lines and two options, and the manual shows it', {
  tags: 'slow',
}, () => {
  expect(SERVICE.trimEnd().split('\n').length).toBeLessThanOrEqual(35)
  expect(SERVICE.match(/\w+Ms\b/g)).toEqual(['timeoutMs', 'everyMs'])
  expect(read('guides/programs.md')).toContain(`\`\`\`js\n${SERVICE}\`\`\``)
})

/** Only the job's times differ from the manual. */
async function startService() {
  const database = await startPostgres()
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-service-'))
  onTestFinished(() => database.stop().then(() => rmSync(folder, { recursive: true })))
  await database.sql(read('examples/service.sql'))
  symlinkSync(pathOf('node_modules'), join(folder, 'node_modules'))
  const file = join(folder, 'service.mjs')
  writeFileSync(file, SERVICE.replace('86_400_000', `${PERIOD_MS}`).replace('60_000', '500'))
  const start = async () => {
    const port = await getPort()
    const env = { DATABASE_URL: database.urlOf(), PORT: `${port}`, HOME: folder }
    const program = startProgram(file, [], env)
    onTestFinished(() => program.kill('SIGKILL'))
    await program.said(/^ready$/)
    const post = async (path = '/42'): Promise<number> => {
      const response = await fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST' })
      await response.text()
      return response.status
    }
    await expect.poll(() => post(`/${port}`), PATIENCE).toBe(200)
    return { ...program, port, post }
  }
  const replicas = await Promise.all([start(), start(), start()])
  const leaderAmong = async (some) => {
    const port = async () => (await database.sql('SELECT port FROM plans'))[0]?.port
    await expect.poll(port, PATIENCE).toBeOneOf(some.map((one) => one.port))
    const present = await port()
    return some.find((one) => one.port === present)
  }
  const items = async () =>
    (await database.sql(`SELECT items FROM orders WHERE id = '/42'`))[0].items
  return { database, replicas, leaderAmong, items }
}

describe.skipIf(!hasPostgres)('three replicas (skipped without PostgreSQL)', () => {
  test('lose no order when one leader is killed, and the next one stopped under load', {
    tags: 'slow',
  }, async () => {
    const since = Date.now()
    const { database, replicas, leaderAmong, items } = await startService()
    const first = await leaderAmong(replicas)
    first.kill('SIGKILL')
    const others = replicas.filter((one) => one !== first)
    const statuses: number[] = []
    // A replica's load ends when it takes no more connections.
    const load = [...others, ...others].map(async ({ post }) => {
      for (let status = 1; status !== 0; await delay(5)) {
        status = await post().catch(() => 0)
        statuses.push(status)
      }
    })
    const added = () => statuses.filter((status) => status === 200).length
    const second = await leaderAmong(others)
    await expect.poll(added, PATIENCE).toBeGreaterThan(20)
    second.kill('SIGTERM')
    expect(await second.ended).toBe(0)
    const third = await leaderAmong(others.filter((one) => one !== second))
    await expect.poll(added, PATIENCE).toBeGreaterThan(added() + 20)
    third.kill('SIGTERM')
    expect(await third.ended).toBe(0)
    await Promise.all(load)
    expect(await items()).toBe(added())

    // Each replica has called four times in each period. Calls that waited for the cluster run late, and close together.
    const [{ runs }] = await database.sql('SELECT count(*)::int AS runs FROM reports')
    expect(runs).toBeGreaterThan(1)
    expect(runs).toBeLessThanOrEqual((Date.now() - since) / PERIOD_MS + 2)
    const [{ record }] = await database.sql(`SELECT record FROM holdfast WHERE cluster !~ '\\.'`)
    expect(JSON.parse(record).view.members).toEqual([])
  })

  test('answer 409 and 503, outlast a restart of PostgreSQL, and lead again after a stall', async () => {
    const { database, replicas, leaderAmong, items } = await startService()
    const stalled = await leaderAmong(replicas)
    const others = replicas.filter((one) => one !== stalled)
    expect(await stalled.post()).toBe(200)

    // The leader's request holds the lock, and waits for the row.
    const blocker = new pg.Client(database.urlOf())
    await blocker.connect()
    await blocker.query(`BEGIN; SELECT FROM orders WHERE id = '/42' FOR UPDATE`)
    const late = stalled.post()
    const waiting = () => database.sql(`SELECT FROM pg_locks WHERE NOT granted`)
    await expect.poll(waiting, PATIENCE).not.toEqual([])
    expect(await others[0].post()).toBe(409)
    stalled.kill('SIGSTOP')
    await blocker.end()
    await leaderAmong(others)
    await expect.poll(() => others[0].post(), PATIENCE).toBe(200)
    stalled.kill('SIGCONT')
    expect([await late, await items()]).toEqual([503, 2])

    await database.restart()
    for (const { post } of replicas) await expect.poll(() => post(), PATIENCE).toBe(200)
    for (const { kill } of others) kill('SIGTERM')
    expect(await Promise.all(others.map(({ ended }) => ended))).toEqual([0, 0])
    await leaderAmong([stalled])
    const log = replicas.flatMap(({ lines }) => lines).join('\n')
    for (const secret of [PASSWORD, encodeURIComponent(PASSWORD)]) expect(log).not.toContain(secret)
  })
})
