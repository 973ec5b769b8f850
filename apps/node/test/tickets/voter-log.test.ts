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
