// @module-tag extended
/** Tickets and `runOnce` markers outlive real processes on a real PostgreSQL. */
import { expect } from 'vitest'
import { needs, newFolder, startPostgres, urlAt } from './servers.ts'
import { startReplica } from './start-replica.ts'

needs('initdb')(
  'they survive the death of one replica, and the stop and the crash of all',
  async () => {
    const [{ port }, folder] = [await startPostgres(), newFolder()]
    const start = () => startReplica(urlAt(port), folder)
    const [first, second, third] = [await start(), await start(), await start()]
    const tickets = []
    for (const at of [0, 1, 2, 3]) tickets.push(await first.ask(`give order-${at}`))
    expect([await first.ask('run nightly'), await first.ask('hang hourly')]).toEqual([
      'true',
      'true',
    ])
    expect(await first.ask('finish weekly')).toBe('true')
    const check = async ({ ask }, at: number) => {
      for (const line of ['run nightly', 'run hourly', 'run weekly', `try order-${at}`])
        expect(await ask(line), line).toBe('false')
      for (const used of tickets.slice(0, at))
        expect(await ask(`redeem ${used}`)).toBe('OrphanNotFoundError')
      expect(await ask(`redeem ${tickets[at]}`)).toBe(`order-${at}`)
    }
    await first.stop('SIGKILL')
    await check(second, 0)
    await Promise.all([second.stop('SIGTERM'), third.stop('SIGTERM')])
    for (const [at, signal] of ['SIGTERM', 'SIGKILL', 'SIGKILL'].entries()) {
      const only = await start()
      await check(only, at + 1)
      for (const form of at > 0 ? ['own', 'hung', 'finished'] : [])
        expect(await only.ask(`run ${form}-${at - 1}`), form).toBe('false')
      for (const form of ['run own', 'hang hung', 'finish finished'])
        expect(await only.ask(`${form}-${at}`)).toBe('true')
      await only.stop(signal)
    }
  },
)

needs('initdb').each(['WIN1252', 'EUC_JP'])('any name fits a database in %s', async (encoding) => {
  const [{ port, sql }, folder] = [await startPostgres(), newFolder()]
  sql(`CREATE DATABASE postgres2 ENCODING '${encoding}' TEMPLATE template0`)
  const start = () => startReplica(`${urlAt(port)}2`, folder)
  const [first, name] = [await start(), 'Straße-鍵-🔒']
  const ticket = await first.ask(`give ${name}`)
  expect(await first.ask('run März')).toBe('true')
  await first.stop('SIGKILL')
  const { ask } = await start()
  expect([await ask('run März'), await ask(`redeem ${ticket}`)]).toEqual(['false', name])
})
