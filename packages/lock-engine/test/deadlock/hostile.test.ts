import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { describe, expect, test } from 'vitest'
import type { DeadlockMessage } from '../../src/protocol/deadlock-messages.ts'
import {
  type Draw,
  drawFlag,
  drawList,
  drawMessage,
  drawRecord,
  type Fields,
} from '../harness/draws.ts'
import type { Held } from '../harness/world.ts'
import { Parties } from './parties.ts'

const drawUint: Draw = (random) => random.pick([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 63, 255])
const drawText: Draw = (random) => random.pick(['1/1', '2/2', '=T', '3/3/7', '', 'x'.repeat(60)])

const drawRef = drawRecord({ holder: drawUint, lock: drawUint })
const drawVersion = drawRecord({ holder: drawUint, lock: drawUint, version: drawUint })
const lockFields = {
  holder: drawUint,
  lock: drawUint,
  version: drawUint,
  party: drawText,
  words: drawText,
}
const drawWait = drawRecord({
  ...lockFields,
  priority: drawUint,
  waitedMs: drawUint,
  isDue: drawFlag,
  by: drawList(drawUint),
})

const kinds: Readonly<Record<DeadlockMessage['kind'], Fields>> = {
  'deadlock-due': { parties: drawList(drawText), fresh: drawList(drawText) },
  'deadlock-looked': { cut: drawFlag },
  'deadlock-ask': {
    ask: drawUint,
    waits: drawList(drawRef),
    parties: drawList(drawText),
    fresh: drawList(drawText),
  },
  'deadlock-told': {
    ask: drawUint,
    waits: drawList(drawWait),
    blockers: drawList(drawRecord({ ...lockFields, held: drawFlag })),
    calls: drawList(drawRecord({ lock: drawUint, master: drawUint })),
    busy: drawList(drawUint),
    now: drawUint,
    last: drawFlag,
    cut: drawFlag,
  },
  'deadlock-check': { ask: drawUint, locks: drawList(drawVersion) },
  'deadlock-checked': { ask: drawUint, changed: drawList(drawRef) },
  'deadlock-victim': { ask: drawUint, wait: drawVersion, cycle: drawList(drawText) },
  'deadlock-ended': { ask: drawUint, denied: drawFlag },
}

describe('well-formed messages that make no sense', () => {
  /** Everything that members may say, except orders of the searcher itself, which a liar has no say in. */
  const nonsense = (random: Random): DeadlockMessage =>
    drawMessage(random, kinds) as DeadlockMessage

  test('never throw, and never end a call that is on no cycle', () => {
    for (let run = 0; run < 30; run += 1) {
      const random = createRandom(`deadlock-nonsense-${run}`)
      const parties = new Parties({ nodes: 3, seed: String(run) })
      const waits = parties.ring(5)
      const [open] = waits
      if (run % 2 === 0 && open !== undefined) parties.world.cancel(open)
      parties.world.pass(800)
      for (let count = 0; count < 300; count += 1) {
        // Node 1 searches, and does not lie; nobody can speak for it.
        const message = nonsense(random)
        const to = 1 + random.below(3)
        parties.forge(random.pick([2, 3]), to, message)
        parties.world.pass(random.below(4))
      }
      parties.world.pass(3_000)
      expect(parties.victims.length).toBe(run % 2)
      expect(parties.onCycles().size).toBe(0)
    }
  })

  test('of a node that is not the searcher are not answered', () => {
    const parties = new Parties({ nodes: 3 })
    parties.ring(3)
    const [holder, lock, version] = [1, 1, 1]
    const orders: readonly DeadlockMessage[] = [
      { kind: 'deadlock-ask', ask: 1, waits: [{ holder, lock }], parties: ['1/1'], fresh: [] },
      { kind: 'deadlock-check', ask: 1, locks: [{ holder, lock, version }] },
      { kind: 'deadlock-victim', ask: 1, wait: { holder, lock, version }, cycle: [] },
      { kind: 'deadlock-due', parties: ['1/1'], fresh: [] },
    ]
    for (const message of orders) parties.forge(2, 3, message)
    parties.world.pass(100)
    expect([parties.sent.length, parties.victims.length]).toEqual([0, 0])
  })

  test('about calls that were not asked about count for nothing', () => {
    const parties: Parties = new Parties({
      nodes: 3,
      onArrival: (message, from, to) => {
        if (message.kind !== 'deadlock-told' || from !== 2 || to !== 1) return message
        const made = { holder: 2, lock: 999, version: 1, words: '' }
        const wait = { ...made, party: '3/3', priority: 0, waitedMs: 0, isDue: true, by: [0] }
        const blocker = { ...made, party: '2/2', held: true }
        return { ...message, waits: [...message.waits, wait], blockers: [blocker] }
      },
    })
    // 2/2 waits for 3/3, which waits for nothing; node 2 says otherwise.
    parties.request('3/3', '1/x', 'EX')
    parties.request('2/2', '1/x', 'EX')
    parties.request('1/1', '2/y', 'EX')
    parties.request('2/2', '2/y', 'EX')
    parties.world.pass(3_000)
    expect(parties.count('deadlock-told')).toBeGreaterThan(0)
    expect(parties.count('deadlock-check')).toBe(0)
    expect(parties.victims).toEqual([])
  })

  test('of a node that was not asked are no answer', () => {
    let waits: Held[] = []
    const parties: Parties = new Parties({
      nodes: 3,
      onArrival: (message, _from, to) => {
        if (message.kind !== 'deadlock-check' || to !== 2) return message
        // The lock that node 2 masters has gone, and node 3 is quicker to say that it has not.
        parties.world.cancel(waits[1] as Held)
        const lie = { kind: 'deadlock-checked', ask: message.ask, changed: [] } as const
        parties.forge(3, 1, lie)
        return message
      },
    })
    waits = parties.ring(3)
    parties.world.pass(3_000)
    expect(parties.victims).toEqual([])
  })

  test('do not end an answer that has not come to its end', () => {
    const parties: Parties = new Parties({
      nodes: 3,
      onArrival: (message, from, to) => {
        if (message.kind !== 'deadlock-told') return message
        const beginning = { ...message, waits: [], blockers: [], calls: [], last: false }
        parties.forge(from, to, beginning)
        return message
      },
    })
    parties.ring(4)
    parties.world.pass(1_500)
    expect(parties.victims.length).toBe(1)
  })

  test('do not count twice, nor for another question, nor for another node', () => {
    const spoken: { readonly from: number; readonly message: DeadlockMessage }[] = []
    const parties: Parties = new Parties({
      nodes: 3,
      onArrival: (message, from, to) => {
        if (to === 1) spoken.push({ from, message })
        return message
      },
    })
    parties.ring(4)
    const repeat = (): void => {
      for (const { from, message } of spoken.splice(0)) {
        if (message.kind === 'deadlock-due' || from === 1) continue
        parties.forge(from, 1, message)
        parties.forge(5 - from, 1, message)
      }
    }
    for (let ms = 0; ms < 1_500; ms += 1) {
      parties.world.pass(1)
      repeat()
    }
    expect(parties.victims.length).toBe(1)
  })
})
