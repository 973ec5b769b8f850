/** The parts of the voters' log of reservations. The swarm and the nemesis crash whole clusters. */
import { appendFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { openRecordStore } from '../../src/host/record-store.ts'
import { Follower } from '../../src/machine/reservations/log/follower.ts'
import { replay } from '../../src/machine/reservations/log/log.ts'
import { Reader } from '../../src/machine/reservations/log/reader.ts'

const item = (id, mayReappear = false) => ({ id, text: `ü\n${id}`, forMs: 1_000, mayReappear })
const batch = (...changes) => ({ atMs: 0, changes })
const timing = { heartbeatMs: 500 }
const term = (epoch) => ({ cluster: 'c', epoch })

function finish(steps) {
  for (;;) {
    const { done, value } = steps.next(0)
    if (done) return value
  }
}

test('a TTL counts up to the last batch', () => {
  const batches = [batch(item('a'), item('b')), { atMs: 601, changes: ['b', item('c')] }]
  expect([...finish(replay(batches)).values()]).toEqual([{ ...item('a'), forMs: 400 }, item('c')])
})

describe('a voter', () => {
  function voter(log) {
    const disk = { log, is: () => true, writeLog: (next) => Object.assign(disk, { log: next }) }
    const replies = []
    const follower = new Follower(disk, (_, reply) => replies.push(reply), { memory: 1 })
    const ask = (request) => {
      follower.receive('n1', { disk: 'd', replyTo: '', from: 0, ...request }, 0)
      follower.flush(0)
    }
    const append = (epoch, batches, more) =>
      ask({ kind: 'log-append', ...term(epoch), generation: 1, snapshot: 1, batches, ...more })
    const sync = (isStored = true, now = 0) => {
      follower.onStored(isStored, 0)
      follower.flush(now)
    }
    return { disk, replies, ask, append, sync }
  }

  test('answers only after a write that has succeeded', () => {
    const { replies, append, sync } = voter()
    append(1, [batch(item('a'))])
    sync(false, 2_000)
    expect(replies).toEqual([])
    sync()
    expect(replies).toMatchObject([{ kind: 'log-appended', length: 1 }])
  })

  test('keeps its log until it has a whole snapshot, and all that it had before a restart', () => {
    const first = voter()
    first.append(1, [batch(item('a')), batch('a')])
    const { disk, append } = voter(first.disk.log)
    append(1, [batch(item('a'))])
    append(2, [batch(item('b'))], { snapshot: 2 })
    expect(disk.log).toBe(first.disk.log)
  })

  test('continues its log as far as the next one shares it, also after a restart', () => {
    const first = voter()
    const [shared, uncommitted, next] = ['a', 'b', 'c'].map((id) => batch(item(id)))
    first.append(1, [shared, uncommitted])
    const { disk, append } = voter(first.disk.log)
    const ancestors = [2, 1].map((epoch) => ({ epoch, generation: 1, length: 1 }))
    append(3, [next], { from: 1, snapshot: 2, ancestors })
    expect(disk.log).toMatchObject({ header: term(3), batches: [shared, next] })
  })

  test('answers after each write, although more has come meanwhile', () => {
    const { replies, append, sync } = voter()
    append(1, [batch(item('a'))])
    append(1, [batch(item('b'))], { from: 1 })
    sync()
    sync()
    expect(replies.map(({ length }) => length)).toEqual([1, 2])
  })

  test('takes no log of an earlier view after a read, also after a restart', () => {
    const first = voter()
    first.ask({ kind: 'log-read', ...term(5) })
    expect(first.replies).toEqual([])
    const { disk, replies, append } = voter(first.disk.log)
    append(4, [batch(item('a'))])
    expect([disk.log.length, replies]).toEqual([0, []])
  })
})

test('a forced cluster takes the markers of the old one, and no ticket', () => {
  const voters = [{ node: 'n1', storageId: 'd', votes: 1 }]
  const reader = new Reader({ clusterId: 'new', epoch: 9, replaces: ['c'], voters, timing }, 0)
  const batches = [batch(item('ticket'), item('marker', true))]
  const log = { ...term(3), generation: 1 }
  reader.onPage({ cluster: 'new', epoch: 9, disk: 'd', log, length: 1, from: 0, batches }, 0)
  expect([reader.awaited(), finish(reader.items())]).toEqual([undefined, [item('marker', true)]])
})

describe('the file', () => {
  const header = { ...term(1), generation: 1, fence: term(1) }

  async function written() {
    const dataDir = await mkdtemp(join(tmpdir(), 'voter-log-'))
    onTestFinished(() => rm(dataDir, { recursive: true }))
    const store = await openRecordStore(dataDir)
    const batches = [batch(item('a')), batch(item('b')), batch('a')]
    await store.write({ format: 1 })
    for (const length of [1, 3]) await store.writeLog({ reservations: { header, batches, length } })
    await store.close()
    const reopen = async () => {
      const again = await openRecordStore(dataDir)
      await again.close()
      return again.value
    }
    return { path: join(dataDir, 'record', 'reservations'), batches, reopen }
  }

  test.each(['', '0123456789abcdef [{"atMs"', '\0\0\n\0'])(
    'opens with %j at its end',
    async (tail) => {
      const { path, batches, reopen } = await written()
      await appendFile(path, tail)
      expect(await reopen()).toEqual({ format: 1, reservations: { header, batches, length: 3 } })
    },
  )

  test('gets one line for a later log that keeps its batches, and only then format 2', async () => {
    const { path, batches, reopen } = await written()
    expect(await readFile(path, 'utf8')).toContain('"format":1')
    const store = await openRecordStore(join(path, '../..'))
    const log = (epoch, all) => ({ header: { ...header, epoch }, batches: all, length: all.length })
    await store.writeLog({ reservations: { ...log(2, batches), isContinued: true } })
    const before = await readFile(path, 'utf8')
    const next = log(3, [...batches.slice(0, 2), batch(item('c'))])
    await store.writeLog({ reservations: { ...next, isContinued: true } })
    await store.close()
    expect(before).toContain('"format":2')
    expect((await readFile(path, 'utf8')).replace(before, '')).toMatch(/^.*"keeps":2.*\n$/)
    expect((await reopen()).reservations).toEqual(next)
  })

  test.each([
    ['its snapshot', (text) => text.replace('"id":"a"', '"id":"x"')],
    ['its header', (text) => text.slice(1)],
    ['all', () => ''],
  ])('is refused after damage to %s', async (_, damage) => {
    const { path, reopen } = await written()
    await writeFile(path, damage(await readFile(path, 'utf8')))
    await expect(reopen()).rejects.toThrow(/reservations is damaged; start with another/)
  })
})
