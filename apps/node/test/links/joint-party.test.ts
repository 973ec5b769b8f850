// @module-tag extended
/** The locks of a busy program are one party, on whichever connection they are. */
import type { Cluster } from '@holdfast/client'
import { expect, test, vi } from 'vitest'
import { SessionManager } from '../../src/machine/sessions/session-manager.ts'
import { connectTo, namesOf, nodeOf, pairs, useNodes, warm } from '../support/busy-programs.ts'

useNodes()

/** Holds shared roots on each of the program's connections. Returns one for each node. */
async function rootsOf(cluster: Cluster) {
  const space = cluster.lockspace('s')
  const roots = await Promise.all(
    namesOf('root').map((name) => space.acquire(name, { mode: 'CR' })),
  )
  return Object.fromEntries(roots.map((root) => [nodeOf(root), root]))
}

const below = (cluster: Cluster, parent, terms = {}) =>
  cluster.lockspace('s').enqueue({ name: 'child', mode: 'EX', parent, ...terms })

test.each([
  ['n1', 'n2'],
  ['n2', 'n3'],
])(
  'the deadlock search takes the locks of programs on %s and %s as one task each',
  { tags: 'slow' },
  async (a, b) => {
    const programs = await Promise.all([0, 1].map(warm))
    const [one, two] = await Promise.all(programs.map(rootsOf))
    await Promise.all([
      below(programs[0], one[a]).completion,
      below(programs[1], two[b]).completion,
    ])
    const waiting = [below(programs[0], one[b]), below(programs[1], two[a])]
    expect(await Promise.race(waiting.map(({ completion }) => completion))).toMatchObject({
      outcome: 'deadlock',
      reason: expect.stringMatching(/^program \w{8} waits for EX/),
    })
    expect(await pairs(programs[0], namesOf('after'))).toEqual(['n1', 'n2', 'n3'])
  },
)

/** One root, both at the home and on a link. */
async function twinRoots() {
  const cluster = await warm()
  const { n2: onLink } = await rootsOf(cluster)
  const atHome = cluster.lockspace('s').enqueue({ name: onLink.name, mode: 'CR' })
  await atHome.completion
  expect(nodeOf({ handle: atHome })).toBe('n1')
  return { cluster, onLink, atHome }
}

const OWN = { outcome: 'deadlock', reason: expect.stringMatching(/its own lock \d+ holds in/) }

test.each([
  ['atHome', 'onLink'],
  ['onLink', 'atHome'],
])('a call that would wait for its own lock %s ends at once %s', async (holder, asker) => {
  const { cluster, ...roots } = await twinRoots()
  const held = below(cluster, roots[holder], { mode: 'PR' })
  expect(await below(cluster, roots[asker]).completion).toMatchObject(OWN)
  expect(await below(cluster, roots[asker], { atHead: true }).completion).toMatchObject(OWN)
  const reader = below(cluster, roots[asker], { mode: 'PR' })
  await reader.completion
  expect(await reader.convert('EX')).toMatchObject({ ...OWN, mode: 'PR' })
  void held.unlock()
  expect(await reader.convert('EX')).toMatchObject({ outcome: 'granted' })
})

test.each([
  [{}, { noQueue: true }, 'denied'],
  [{}, { noDeadlockWait: true }, 'timed-out'],
  [{}, { alone: true }, 'timed-out'],
  [{ alone: true }, {}, 'timed-out'],
  [{ noDeadlockBlock: true }, {}, 'timed-out'],
  [{ mode: 'PR' }, { mode: 'CW', alternatePR: true }, 'granted'],
  [{ range: { start: 0n, end: 4n } }, { range: { start: 5n, end: 9n } }, 'granted'],
  [{ range: { start: 0n, end: 5n } }, { range: { start: 5n, end: 9n } }, 'deadlock'],
])(
  'beside a lock with %o, a call with %o ends %s on both connections',
  async (held, asked, end) => {
    const { cluster, atHome, onLink } = await twinRoots()
    expect((await below(cluster, atHome, held).completion).outcome).toBe('granted')
    for (const parent of [atHome, onLink]) {
      const lock = below(cluster, parent, { timeoutMs: 200, ...asked })
      expect((await lock.completion).outcome).toBe(end)
      await lock.unlock()
    }
  },
)

test('a conversion is judged by what the calls just before it make of its lock', async () => {
  const { cluster, atHome, onLink } = await twinRoots()
  const [own, other] = [
    { start: 0n, end: 4n },
    { start: 5n, end: 9n },
  ]
  await below(cluster, atHome, { mode: 'PR', range: own }).completion
  await below(cluster, atHome, { mode: 'PR', range: other, alone: true }).completion
  const lock = below(cluster, onLink, { mode: 'NL', range: own })
  expect(await lock.convert('EX', { timeoutMs: 200 })).toMatchObject(OWN)
  void lock.convert('PR', { range: other })
  expect(await lock.convert('EX', { timeoutMs: 200 })).toMatchObject({ outcome: 'timed-out' })
})

test('the search denies a call when its program gets the lock before it', async () => {
  const { cluster, atHome, onLink } = await twinRoots()
  const other = below(cluster, atHome, { alone: true })
  const [first, second] = [below(cluster, atHome), below(cluster, onLink)]
  await other.unlock()
  expect([await first.completion, await second.completion]).toMatchObject([
    { outcome: 'granted' },
    { outcome: 'deadlock' },
  ])
})

test('a long wait stays while the search knows links, also at a node that offers no more', async () => {
  const [cluster, rival] = [await warm(), await connectTo(1, { direct: false })]
  const own = await rootsOf(cluster)
  await below(cluster, own.n1).completion
  const root = await rival.lockspace('s').acquire(own.n2.name, { mode: 'CR' })
  await below(rival, root).completion
  vi.spyOn(SessionManager.prototype, 'hasRoomForLinks', 'get').mockReturnValue(false)
  const { completion } = below(cluster, own.n2, { timeoutMs: 12_000 })
  expect((await completion).outcome).toBe('timed-out')
})
