import { describe, expect, test } from 'vitest'
import type { Cycle } from '../../src/deadlock/cycles.ts'
import { DeadlockSearch } from '../../src/deadlock/deadlock-search.ts'
import { formatCycle } from '../../src/deadlock/format-cycle.ts'
import type { WaitGraph } from '../../src/deadlock/graph.ts'
import { type DeadlockMessage, isDeadlockMessage } from '../../src/protocol/deadlock-messages.ts'
import type { Blocker } from '../../src/protocol/waits.ts'
import { Parties } from './parties.ts'

const enough = 1_500

describe('a limit', () => {
  test('on waits cuts a batch; what does not fit is not judged, and a smaller ring is', () => {
    const search = { waitsPerBatchMax: 5 }
    const large = new Parties({ nodes: 3, search })
    large.ring(6)
    large.world.pass(5 * enough)
    expect(large.victims).toEqual([])
    expect(large.batches.some(({ cut }) => cut)).toBe(true)
    const small = new Parties({ nodes: 3, search })
    small.ring(5)
    small.world.pass(enough)
    expect(small.victims.length).toBe(1)
    expect(small.batches.some(({ cut }) => cut)).toBe(false)
  })

  test('on parties likewise', () => {
    const large = new Parties({ nodes: 3, delayMax: 2, search: { partiesPerBatchMax: 4 } })
    // Long between the waits: only one of them is due, so the others are found through parties.
    large.ring(6, { gapMs: 150 })
    large.world.pass(350)
    expect(large.victims).toEqual([])
    expect(large.batches.at(-1)?.cut).toBe(true)
  })

  test('on rounds ends the walk; what was read by then is judged', () => {
    const options = { nodes: 3, delayMax: 2, search: { roundsPerBatchMax: 3, pauseMs: 20 } }
    // The calls are due one after the other, and each step takes two rounds.
    const slow = new Parties(options)
    slow.ring(6, { gapMs: 150 })
    slow.world.pass(3 * enough)
    expect(slow.victims).toEqual([])
    expect(slow.batches.every(({ cut }) => cut)).toBe(true)
    // All are due at once.
    const quick = new Parties(options)
    quick.ring(6, { gapMs: 0 })
    quick.world.pass(enough)
    expect(quick.victims.length).toBe(1)
  })

  test('on how often holds back batches and what is due, and loses nothing', () => {
    const parties = new Parties({ nodes: 3, search: { pauseMs: 400 } })
    for (let session = 1; session <= 50; session += 1) {
      parties.request('2/1', `2/${session}`, 'EX')
      parties.request(`3/${session}`, `2/${session}`, 'EX')
      parties.world.pass(20)
    }
    parties.ring(3)
    const [facts, due] = [parties.batches.length, parties.count('deadlock-due')]
    parties.world.pass(4_000)
    expect(parties.victims.length).toBe(1)
    expect(parties.batches.length - facts).toBeLessThanOrEqual(11)
    // From nodes 2 and 3.
    expect(parties.count('deadlock-due') - due).toBeLessThanOrEqual(22)
    const alone = new Parties({ nodes: 3, search: { pauseMs: 400 } })
    alone.ring(2)
    alone.world.pass(1_300)
    expect(alone.victims.length).toBe(0)
    alone.world.pass(200)
    expect(alone.victims.length).toBe(1)
  })

  test('on calls in one message splits them: more are due than fit into one', () => {
    const parties = new Parties({ nodes: 2 })
    parties.request('2/1', '2/x', 'EX')
    parties.request('1/1', '1/y', 'EX')
    for (let session = 2; session < 262; session += 1) parties.request(`1/${session}`, '2/x', 'EX')
    parties.request('1/1', '2/x', 'EX', { anyOrder: true })
    parties.request('2/1', '1/y', 'EX')
    parties.world.pass(1_300)
    expect(parties.count('deadlock-due')).toBe(2)
    expect(parties.victims.length).toBe(1)
  })

  test('on locks told for one wait hides none for ever', () => {
    const parties = new Parties({ nodes: 2 })
    for (let session = 1; session <= 200; session += 1) parties.request(`2/${session}`, '2/x', 'PR')
    parties.request('1/1', '1/y', 'EX')
    parties.request('1/1', '2/x', 'EX')
    parties.request('2/200', '1/y', 'EX')
    parties.world.pass(10_000)
    expect(parties.victims.length).toBe(1)
    expect(parties.onCycles().size).toBe(0)
  })
})

/** Bytes of MessagePack, every number of the longest kind. */
function packedLength(value: unknown): number {
  if (typeof value === 'string') return 3 + new TextEncoder().encode(value).length
  if (typeof value === 'number') return 9
  if (typeof value !== 'object' || value === null) return 1
  const parts = Array.isArray(value) ? value : Object.entries(value).flat()
  return parts.reduce((sum: number, part) => sum + packedLength(part), 3)
}

function longestString(value: unknown): number {
  if (typeof value === 'string') return new TextEncoder().encode(value).length
  if (typeof value !== 'object' || value === null) return 0
  return Math.max(0, ...Object.values(value).map(longestString))
}

describe('a message fits into a frame', () => {
  const owner = (index: number): string => `=${String(index).padStart(64, '‱')}`

  const version = 2 ** 53 - 1
  const words = '‱'.repeat(200)
  const others = (count: number): readonly Blocker[] =>
    Array.from({ length: count }, (_, index) => {
      return { holder: index, lock: 1, version, party: owner(index + 1), held: false, words }
    })
  const blockerGroup = others(3_000)

  /** Every text has its greatest length, and every call waits behind thousands of others. */
  const graph: WaitGraph = {
    due: () => [],
    dueAgain: () => undefined,
    onView: () => undefined,
    deadline: () => undefined,
    waitsOf: (party) =>
      Array.from({ length: 100 }, (_, lock) => ({
        lock: lock + party.length,
        master: 2 ** 53 - 1,
      })),
    membersOf: (party) => [{ party }],
    hasOneLock: () => false,
    *waits(locks) {
      for (const { holder, lock } of locks) {
        const wait = {
          holder,
          lock,
          version,
          party: owner(0),
          priority: 255,
          waitedMs: 1,
          isDue: true,
          words,
        }
        yield { wait, blockers: others(100), blockerGroup, isIncomplete: () => false }
      }
    },
    isUnchanged: () => false,
    deny: () => true,
  }

  test('even with the longest texts', () => {
    const sent: DeadlockMessage[] = []
    const search = new DeadlockSearch(graph, {
      send: (_to, message) => sent.push(message),
      observe: () => undefined,
    })
    const members = [1, 2].map((id) => ({ id, joined: 1, eligible: true, weight: 1 }))
    search.install({ epoch: 1, lastActive: 0, self: 2, members, notes: [] })
    const ask = 2 ** 40
    const waits = Array.from({ length: 200 }, (_, lock) => ({ holder: 1, lock }))
    const parties = Array.from({ length: 200 }, (_, index) => owner(index))
    const locks = Array.from({ length: 512 }, (_, lock) => ({ holder: 1, lock, version }))
    search.onMessage(1, { kind: 'deadlock-ask', ask, waits, parties, fresh: parties }, 0)
    search.onMessage(1, { kind: 'deadlock-check', ask, locks }, 0)
    while (search.deadline() !== undefined) search.tick(0)
    expect(sent.every(isDeadlockMessage)).toBe(true)
    expect(sent.length).toBeGreaterThan(100)
    for (const message of sent) {
      // The head of the packet and of the link takes less than 200 bytes.
      expect(packedLength(message)).toBeLessThan(65_536 - 200)
      expect(longestString(message)).toBeLessThanOrEqual(512)
    }
    const told = sent.flatMap((message) => (message.kind === 'deadlock-told' ? [message] : []))
    const ofCalls = told.flatMap((page) => page.waits).filter(({ party }) => party === owner(0))
    expect(ofCalls.length).toBe(200)
    expect(told.flatMap((page) => page.calls).length).toBe(16_000)
    expect(told.map(({ last }) => last)).toEqual([...told.slice(1).map(() => false), true])
  })

  test('with a cycle of any length, which is told from its beginning', () => {
    const cycleOf = (steps: number, words: string): Cycle => {
      const party = (index: number): string => `1/${index}`
      const made = Array.from({ length: steps }, (_, index) => {
        const lock = { holder: 1, lock: index, version: 1, words }
        const wait = { ...lock, party: party(index), priority: 1, waitedMs: 1, isDue: true }
        const blocker = { ...lock, party: party((index + 1) % steps), held: true }
        return { read: { wait, master: 1, since: 0, blockers: [blocker] }, blocker }
      })
      return made as unknown as Cycle
    }
    for (const words of ['EX on a', 'EX on '.padEnd(160, 'a'), '‱'.repeat(160)]) {
      for (const steps of [2, 6, 40, 5_000]) {
        const lines = formatCycle(cycleOf(steps, words))
        expect(new TextEncoder().encode(lines.join('; ')).length).toBeLessThanOrEqual(2_000)
        expect(longestString(lines)).toBeLessThanOrEqual(500)
        expect(lines[0]).toMatch(/^n1\/0 waits for /)
        expect(lines.length).toBeLessThanOrEqual(32)
        const rest = /^and (\d+) more waits back to the first$/.exec(lines.at(-1) ?? '')
        expect(lines.length - (rest ? 1 : 0) + Number(rest?.[1] ?? 0)).toBe(steps)
      }
    }
  })
})
