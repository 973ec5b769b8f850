// @module-tag extended
/** The table of tickets and markers, in custom stores with and without rows. */
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { handOver, json, OrphanNotFoundError, redeem } from '@holdfast/client'
import { sqlite } from '@holdfast/store-sqlite'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

const LONG = { withinMs: 3_600_000 }

function newData() {
  return { description: randomUUID(), records: {}, texts: [] }
}

function storeOn(data, hasRows) {
  const keyOf = (name) => name.split('.')[1] ?? 'record'
  const swap = async (name, expected, { rows = [], ...next }) => {
    if (data.records[keyOf(name)]?.stamp !== expected) return false
    data.records[keyOf(name)] = next
    for (const { slot, text } of rows) data.texts[slot] = text
    return true
  }
  const readRows = async (name, { from, to }) => ({
    record: data.records[keyOf(name)],
    rows: data.texts.map((text, slot) => ({ slot, text })).slice(from, to),
  })
  return {
    description: data.description,
    check: async () => undefined,
    close: async () => undefined,
    read: async (name) => data.records[keyOf(name)],
    swap,
    ...(hasRows && { readRows, swapRows: swap }),
  }
}

async function start(data, hasRows) {
  const rarely = { outageMs: 3_600_000, aloneMs: 3_600_000 }
  const store = storeOn(data, hasRows)
  const node = await createNode({ store, listen: { port: 0 }, quickStart: true, ...rarely })
  onTestFinished(() => node.close())
  const cluster = await node.connect()
  const space = cluster.lockspace('s')
  await space.request('ready', () => undefined)
  const stop = async () => {
    await cluster.close()
    await node.leave()
    await node.close()
  }
  const give = async (name, options = LONG) => await handOver(await space.acquire(name), options)
  return { space, stop, give }
}

async function stoppedWith(length, hasRows) {
  const data = newData()
  const { give, stop } = await start(data, hasRows)
  const tickets = await Promise.all(Array.from({ length }, (_, at) => give(`größe-${at}`)))
  await stop()
  return { data, tickets }
}

describe.each([true, false])('with rows: %s', (hasRows) => {
  test('the tickets of 0.3.0 move out of the record, and outlast a restart', {
    tags: 'slow',
  }, async () => {
    const file = new URL('attachment-format-1.json', import.meta.url)
    const { record, stamp, ticket } = JSON.parse(readFileSync(file, 'utf8'))
    record.attachment.at = Date.now()
    const data = { ...newData(), records: { record: { stamp, text: JSON.stringify(record) } } }
    const { stop } = await start(data, hasRows)
    await expect.poll(() => JSON.parse(data.records.record.text).attachment.items).toEqual([])
    await stop()
    const { space } = await start(data, hasRows)
    expect(await space.tryAcquire('nightly/ran')).toBeUndefined()
    expect((await redeem(space, ticket, { useValue: true })).read(json()).value).toBe('begun')
  })

  test('a ticket that expires during the downtime denies no call', async () => {
    const { data } = await stoppedWith(1, hasRows)
    const record = JSON.parse(data.records.record.text)
    record.attachment.at += 2 * LONG.withinMs
    data.records.record.text = JSON.stringify(record)
    expect(await (await start(data, hasRows)).space.tryAcquire('größe-0')).toBeDefined()
  })

  test('an idle leader repairs a deleted table', async () => {
    const data = newData()
    const { give, stop } = await start(data, hasRows)
    const ticket = await give('a')
    data.records.tickets = undefined
    data.texts = []
    await expect.poll(() => data.records.tickets).toBeDefined()
    await stop()
    expect((await redeem((await start(data, hasRows)).space, ticket)).held).toBe(true)
  })

  test('a table that is older than the record revives no ticket', async () => {
    const { data, tickets } = await stoppedWith(1, hasRows)
    const backup = structuredClone(data)
    const { space, stop } = await start(data, hasRows)
    await redeem(space, tickets[0])
    await stop()
    backup.records.record = data.records.record
    await expect(redeem((await start(backup, hasRows)).space, tickets[0])).rejects.toThrow(
      OrphanNotFoundError,
    )
  })
})

test('a store that gains rows keeps its tickets, over several writes and reads', async () => {
  const { data, tickets } = await stoppedWith(1_100, false)
  await (await start(data, true)).stop()
  expect(data.records.tickets.text.length).toBeLessThan(200)
  const { space, give } = await start(data, true)
  await Promise.all(tickets.slice(1).map((one) => redeem(space, one)))
  await give('in a free slot')
  expect([data.texts.length, data.texts.filter(Boolean).length]).toEqual([1_100, 2])
})

test('a wrapper from before rows sees every write', async () => {
  const [inner, texts] = [sqlite(join(await folderOfTest(), 'holdfast.db')), []]
  const swap = (...args) => texts.push(args[2].text) && inner.swap(...args)
  await using node = await createNode({
    store: { ...inner, swap },
    listen: { port: 0 },
    quickStart: true,
  })
  await handOver(await (await node.connect()).lockspace('s').acquire('wrapped'), LONG)
  expect(texts.join()).toContain('wrapped')
})

test.each([
  ['are damaged', true, (data) => data.texts.pop()],
  ['are damaged', true, ({ records }) => Object.assign(records.tickets, { text: '{' })],
  [
    'have format 2',
    true,
    ({ records }) => Object.assign(records.tickets, { text: '{"format":2}' }),
  ],
  ['are in rows', false, () => undefined],
])('a node refuses tickets that %s, and leaves them alone', async (words, hasRows, change) => {
  const { data } = await stoppedWith(2, true)
  change(data)
  const before = structuredClone([data.records.tickets, data.texts])
  await expect(start(data, hasRows)).rejects.toThrow(`markers in the store ${words}`)
  expect([data.records.tickets, data.texts]).toEqual(before)
})
