import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  existsSync,
  globSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { openRegister, publishDeaths } from '@holdfast/store/register'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { inMemory } from '../examples/in-memory.ts'

const [OLD, NEW] = ['a', 'b'].map((letter) => ({ node: letter, incarnation: letter.repeat(16) }))
const member = {
  ...OLD,
  id: 1,
  joined: 1,
  address: 'a',
  votes: 0,
  weight: 1,
  speaks: 2,
  leaving: false,
}
const recordOf = (clusterId: string, stamp: string) => ({
  format: 1,
  stamp,
  active: 1,
  view: {
    ...{ clusterId, epoch: 1, founded: 0, lastActive: 0, members: [member], voters: [] },
    ...{ protocol: 2, timing: TIMING_DEFAULT, ghosts: [], names: [], lastId: 1, notes: [] },
    ...{ replaces: [], reason: '', store: { outageMs: 9, aloneMs: 9, widest: 0, longestMs: 0 } },
  },
})
const request = (more = {}) => ({ kind: 'register-request', request: 1, withinMs: 60_000, ...more })
const write = (expected, next) => request({ swap: { expected, next } })

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'holdfast-marks-'))
  vi.stubEnv('TMPDIR', folder)
  return () => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  }
})

test('a record that was written under another address is foreign', async () => {
  const records = new Map()
  const at = (place) => openRegister({ ...inMemory(records), place: () => place }, 'shop')
  await (await at('production')).answer(write(undefined, recordOf('c', 's')))
  const isForeign = async (place) => (await (await at(place)).answer(request())).isForeign
  expect([await isForeign('production'), await isForeign('staging')]).toEqual([undefined, true])
  records.set('shop', { stamp: 's', text: JSON.stringify(recordOf('c', 's')) })
  expect(await isForeign('staging')).toBe(undefined)
})

test('the machine knows the age of its own last write, also after a close', async () => {
  const records = new Map()
  const writer = await openRegister(inMemory(records), 'shop')
  await writer.answer({ ...write(undefined, recordOf('c', 's')), by: OLD })
  await writer.close()
  await delay(1_100)
  const next = await openRegister(inMemory(records), 'shop')
  const ageMs = async () => (await next.answer(request({ by: NEW }))).nearby.ageMs
  expect(await ageMs()).toBeGreaterThanOrEqual(1_000)
  records.set('shop', { ...records.get('shop'), stamp: 'other' })
  expect(await ageMs()).toBe(undefined)
  next.noteLoopback()
  expect(await ageMs()).toBe(0)
})

/** Runs the member of the record in a process of its own, and returns what a second register on this machine knows. */
async function withMember(afterwards = '', sharesPod = false) {
  const stored = { stamp: 's', text: JSON.stringify(recordOf('c', 's')) }
  const script = `
    const { openRegister } = await import(${JSON.stringify(import.meta.resolve('../src/register/index.ts'))})
    if (${!sharesPod}) {
      process.getBuiltinModule('os').hostname = () => 'other-pod'
      if (process.platform === 'linux') process.getBuiltinModule('module').syncBuiltinESMExports()
    }
    const store = { description: 'memory', check() {}, read: () => (${JSON.stringify(stored)}), close() {} }
    const register = await openRegister(store, 'shop', { startsWithoutClients: true })
    await register.answer(${JSON.stringify(request({ by: OLD, seat: { clusterId: 'c', era: 7 } }))})
    ${afterwards}
    console.log('marked')
    process.stdin.resume()`
  const flags = ['--conditions=@holdfast/source', '--input-type=module', '-e', script]
  const child = spawn(process.execPath, flags, { stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  const register = await openRegister(inMemory(new Map([['shop', stored]])), 'shop')
  return {
    child,
    mark: globSync(join(folder, '*/*', OLD.incarnation))[0],
    nearby: async () => (await register.answer(request({ by: NEW }))).nearby,
    kill: () => child.kill('SIGKILL') && once(child, 'exit'),
  }
}

test.each([
  ['', false],
  ['register.noteClient()', true],
])(
  'a process is dead when it is killed, and not when it is stopped: %s',
  async (code, hadClients) => {
    const { child, nearby, kill } = await withMember(code)
    child.kill('SIGSTOP')
    expect(await nearby()).toEqual({ dead: [], era: 7 })
    await kill()
    expect(await nearby()).toMatchObject({ dead: [{ ...OLD, hadClients }], era: 7 })
  },
)

test.each([
  [
    'of another container or boot',
    (mark) => writeFileSync(mark, String(readFileSync(mark)).replace('"space":"', '$&x')),
  ],
  ['that is torn', (mark) => writeFileSync(mark, String(readFileSync(mark)).slice(0, -9))],
  ['in a folder that others may write', (mark) => chmodSync(join(mark, '../..'), 0o777)],
])('a mark %s proves nothing', async (_, harm) => {
  const { mark, nearby, kill } = await withMember()
  await kill()
  harm(mark)
  expect((await nearby()).dead).toEqual([])
})

test('a first client just before the death counts', async () => {
  const { mark, nearby, kill } = await withMember()
  await kill()
  const probe = process.kill
  const spy = vi.spyOn(process, 'kill').mockImplementation((pid, signal) => {
    writeFileSync(mark, String(readFileSync(mark)).replace('false', 'true'))
    return probe(pid, signal)
  })
  onTestFinished(() => spy.mockRestore())
  expect((await nearby()).dead).toEqual([{ ...OLD, hadClients: true }])
})

test('a process that was never a member leaves nothing behind', async () => {
  const register = await openRegister(inMemory(new Map()), 'shop')
  await register.answer(request({ by: NEW }))
  await register.close()
  expect(globSync(join(folder, '*/*'))).toEqual([])
})

test('a swap reaches the store only for the timeline that the machine has read', async () => {
  const store = inMemory(new Map())
  const swap = vi.fn(store.swap)
  let present = { id: 'primary' }
  const register = await openRegister({ ...store, swap, timeline: async () => present }, 'shop')
  const { timeline } = await register.answer(request())
  await register.answer({ ...write(undefined, recordOf('one', 's1')), timeline })
  for (present of [{}, { id: 'promoted' }]) {
    await register.answer(request())
    await register.answer({ ...write('s1', recordOf('one', 's2')), timeline })
  }
  present = { warning: 'cannot tell' }
  expect(await register.answer(request())).toMatchObject(present)
  await register.answer(write('s1', recordOf('one', 's3')))
  expect(swap.mock.calls.map(([, , next]) => [next.stamp, next.timeline])).toEqual([
    ['s1', 'primary'],
    ['s3', undefined],
  ])
})

test('a former member, and the next process of its machine, wait for a record that is lost', async () => {
  const records = new Map()
  const open = (place = 'memory') =>
    openRegister({ ...inMemory(records), place: () => place }, 'shop')
  const waits = async (register) =>
    (await register.answer(request({ by: NEW }))).nearby.formerCluster !== undefined
  const [first, second, elsewhere] = [await open(), await open(), await open('other table')]
  await first.answer({ ...write(undefined, recordOf('live', 's1')), by: OLD })
  expect(await waits(second)).toBe(false)
  records.clear()
  expect([await waits(second), await waits(elsewhere)]).toEqual([true, false])
  first.noteEnd(OLD)
  expect([await waits(second), await waits(first)]).toEqual([false, true])
})

test('the PID file of an earlier container with this process id casts no doubt on the record', async () => {
  const { mark, kill } = await withMember()
  await kill()
  const stale = { ...JSON.parse(readFileSync(mark, 'utf8')), pid: process.pid, clusterId: 'c' }
  writeFileSync(mark, JSON.stringify(stale))
  const next = recordOf('next', 's')
  Object.assign(next.view, { founded: 9, members: [{ ...member, ...NEW }] })
  const register = await openRegister(inMemory(new Map()), 'shop')
  const { nearby } = await register.answer({ ...write(undefined, next), by: NEW })
  expect(nearby).toEqual({ dead: [], era: 10, ageMs: expect.any(Number) })
  expect(existsSync(mark)).toBe(false)
})

test('an ended incarnation is known to its process, and through the journal to others', async () => {
  const records = new Map()
  const open = () => openRegister(inMemory(records), 'shop')
  const first = await open()
  await first.answer({ ...write(undefined, recordOf('c', 's')), by: OLD })
  first.noteEnd(OLD)
  expect((await first.answer(request({ by: NEW }))).nearby.dead).toEqual([
    { ...OLD, hadClients: true },
  ])
  await publishDeaths(inMemory(records), first.deaths(), AbortSignal.timeout(60_000))
  const { journal, record } = await (await open()).answer(request({ by: NEW, journal: [] }))
  expect([journal, record.stamp]).toEqual([
    [{ event: `death a/${OLD.incarnation}`, ageMs: 0 }],
    's',
  ])
})

test.each([
  ['is refused', () => Promise.reject(new Error('no permission'))],
  ['never answers', () => new Promise(() => undefined)],
  ['is the record of a cluster', () => ({ stamp: 's', text: JSON.stringify(recordOf('c', 's')) })],
])('a journal that %s is left alone, and fails no request', async (_, readJournal) => {
  const stored = { stamp: 's', text: JSON.stringify(recordOf('c', 's')) }
  const read = (name) => (name === 'shop' ? stored : readJournal())
  const swap = vi.fn()
  const register = await openRegister({ ...inMemory(new Map()), read, swap }, 'shop')
  const asked = request({ by: NEW, withinMs: 1_500, journal: [{ event: 'e', ageMs: 1 }] })
  expect((await register.answer(asked)).outcome).toBe('found')
  expect(swap).not.toHaveBeenCalled()
})

test('a store that ignores names never gets a journal in place of its record', async () => {
  const records = new Map()
  const store = inMemory(records)
  const read = (_, ...rest) => store.read('only', ...rest)
  const swap = (_, ...rest) => store.swap('only', ...rest)
  const register = await openRegister({ ...store, read, swap }, 'shop')
  register.noteEnd(OLD)
  await publishDeaths({ ...store, read, swap }, register.deaths(), AbortSignal.timeout(60_000))
  expect(records.size).toBe(0)
  await register.answer(write(undefined, recordOf('c', 's')))
  await publishDeaths({ ...store, read, swap }, register.deaths(), AbortSignal.timeout(60_000))
  expect(records.get('only').stamp).toBe('s')
})

test('a cluster named like the journal of another takes its place', async () => {
  const records = new Map()
  const shop = await openRegister(inMemory(records), 'shop')
  await shop.answer(write(undefined, recordOf('c', 's')))
  shop.noteEnd(OLD)
  await publishDeaths(inMemory(records), shop.deaths(), AbortSignal.timeout(60_000))
  expect(records.has('shop.journal')).toBe(true)
  const other = await openRegister(inMemory(records), 'shop.journal')
  expect((await other.answer(write(undefined, recordOf('d', 't')))).outcome).toBe('swapped')
})

test.for([
  ['is killed', '', 'SIGKILL', [{ ...OLD, hadClients: true }]],
  ['is frozen', '', 'SIGSTOP', []],
  ['has only closed its register', 'await register.close()', 'SIGSTOP', []],
  [
    'has written a later record',
    `store.swap = () => true
    await register.answer(${JSON.stringify({ ...write('s', recordOf('c', `${'0'.repeat(32)}9`)), by: OLD })})`,
    'SIGKILL',
    'outdated',
  ],
] as const)('the pod socket of a process that %s', async ([, code, signal, dead], { skip }) => {
  skip(!existsSync('/dev/shm'), 'needs /dev/shm')
  const { child, mark, nearby, kill } = await withMember(code, true)
  await (signal === 'SIGKILL' ? kill() : child.kill(signal))
  if (mark) rmSync(mark)
  const known = await nearby()
  expect(known.lacksWrites ? 'outdated' : known.dead).toEqual(dead)
})

test('the next process of a pod continues the watch of a record, unless a member saw it', async ({
  skip,
}) => {
  skip(!existsSync('/dev/shm'), 'needs /dev/shm')
  const watch = async (more = {}) => {
    const register = await openRegister(inMemory(new Map()), 'shop')
    await delay(5)
    const { nearby } = await register.answer(request({ by: NEW, ...more }))
    await register.close()
    return nearby.watchedMs > 0
  }
  expect([await watch(), await watch()]).toEqual([false, true])
  expect([await watch({ seat: { clusterId: 'c', era: 1 } }), await watch()]).toEqual([false, false])
})
