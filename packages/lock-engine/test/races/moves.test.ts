/** Masteries that move in an agreed view. Node 1 is the old master, 2 the new one, 3 indexes the name. */
import type { NodeId } from '@holdfast/primitives'
import { describe, expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

const all = [1, 2, 3, 4]
const name = nameIndexedBy([all, 3], [[1, 2, 4], 4], [[1, 3, 4], 3], [[2, 3, 4], 3])
const move = [[1, 2]] as const

/** Node 1 masters the name and holds it in NL. */
function mastered(): Race {
  const race = new Race({ nodes: all, name })
  race.hold(1, 1, 'NL')
  expect(race.copies()).toEqual(['1: 1 NL granted'])
  return race
}

const everybody = (race: Race, members: readonly NodeId[] = all) => race.masters(...members)

describe('a tree moves', () => {
  test('with all its locks, queues and its value', () => {
    const race = mastered()
    race.request(4, 1, 'PR')
    const waiting = race.request(2, 1, 'EX', { useValue: true })
    race.settle()
    const behind = race.request(1, 2, 'PR', { useValue: true })
    race.settle()
    race.change({ members: all, moves: move })
    expect(race.copies()).toEqual([
      '2: 4 PR granted',
      '2: 1 NL granted',
      '2: 2 EX waiting',
      '2: 1 PR waiting',
    ])
    race.release(4, 1)
    expect(race.value(waiting)).toEqual({ text: '', valid: true })
    race.unlock(2, 1, { writes: 'new' })
    race.settle()
    expect(race.value(behind)).toEqual({ text: 'new', valid: true })
    expect(everybody(race)).toEqual([2, 2, 2, 2])
  })

  test('and the sole user pays two messages before it, and none after it', () => {
    const race = mastered()
    race.hold(2, 1, 'NL')
    race.release(1, 1)
    const cost = (): number => {
      const before = race.cluster.sent
      race.convert(2, 1, 'EX')
      race.settle()
      race.convert(2, 1, 'NL')
      race.settle()
      return race.cluster.sent - before
    }
    // Up two, and down one.
    expect(cost()).toBe(3)
    race.change({ members: all, moves: move })
    expect(cost()).toBe(0)
  })

  test('not when its master is another one by now', () => {
    const race = mastered()
    race.change({ members: all, moves: [[4, 2]] })
    expect(race.copies()).toEqual(['1: 1 NL granted'])
    expect(everybody(race)).toEqual([1, 1, 1, 1])
  })

  test('not when nobody uses its name any more', () => {
    const race = mastered()
    race.unlock(1, 1)
    race.cluster.pass(20_000)
    race.change({ members: all, moves: move })
    expect(everybody(race, [4, 1, 2, 3])).toEqual([4, 4, 4, 4])
  })

  test('once: the note stays in later views, and the tree goes elsewhere meanwhile', () => {
    const race = mastered()
    race.change({ members: all, moves: move })
    race.change({ members: all, moves: [[2, 1]] })
    expect(everybody(race)).toEqual([1, 1, 1, 1])
    race.change({ members: all })
    expect(everybody(race)).toEqual([1, 1, 1, 1])
    // This one does not know the view before to have been active, and has the last note still.
    race.change({ members: all, knowsLastActive: false })
    expect(everybody(race)).toEqual([1, 1, 1, 1])
  })

  test('to its directory node when the new master is leaving or has no weight', () => {
    for (const unable of [{ leaving: [2] }, { weights: { 2: 0 } }]) {
      const race = mastered()
      race.change({ members: all, moves: move, ...unable })
      expect(race.copies()).toEqual(['3: 1 NL granted'])
      expect(everybody(race)).toEqual([3, 3, 3, 3])
    }
  })

  test('to where the newest note sends it, when there are several', () => {
    const race = mastered()
    race.hold(3, 1, 'NL')
    race.install(race.nextView({ members: all, moves: move }), [1, 2, 4])
    race.settle()
    race.change({ members: all, moves: [[1, 4]], knowsLastActive: false })
    expect(everybody(race)).toEqual([4, 4, 4, 4])
  })

  test('and its new directory node hears of it, although only the old master is left to tell', () => {
    const race = mastered()
    race.hold(3, 1, 'EX')
    race.release(1, 1)
    // Node 3 held the only lock and had the entry; from this view on node 4 indexes the name.
    race.die(3)
    race.change({ members: [1, 2, 4], moves: move })
    const first = race.request(4, 1, 'EX')
    race.settle()
    const second = race.request(2, 1, 'EX')
    race.settle()
    expect([race.outcome(first), race.outcome(second)]).toEqual(['granted', undefined])
  })

  test('back to its own master when nobody else is left to take it', () => {
    const race = mastered()
    const locked = race.request(4, 1, 'EX')
    race.settle()
    race.change({ members: all, leaving: [2, 3, 4], moves: move })
    expect(race.outcome(locked)).toBe('granted')
    expect(race.copies()).toEqual(['1: 1 NL granted', '1: 4 EX granted'])
  })
})

describe('while a tree moves', () => {
  test('it stands still until all have told and the view is active, and nothing else does', () => {
    const race = mastered()
    const other = { space: 's', name: 'another' }
    race.hold(1, 9, 'NL', { resource: other })
    const view = race.nextView({ members: all, moves: move })
    race.install(view)
    const moving = race.request(1, 2, 'CW')
    const staying = race.request(1, 3, 'CW', { resource: other })
    race.settle()
    expect(race.outcome(moving)).toBeUndefined()
    expect(race.outcome(staying)).toBe('granted')
    race.activate(view)
    race.settle()
    expect(race.outcome(moving)).toBe('granted')
  })

  test('who skips the view of the note moves it all the same', () => {
    const race = mastered()
    const held = race.request(4, 1, 'EX')
    race.settle()
    const skipped = race.nextView({ members: all, moves: move })
    race.install(skipped, [1, 2, 3])
    race.settle()
    race.change({ members: all, knowsLastActive: false })
    expect(race.outcome(held)).toBe('granted')
    expect(race.copies()).toEqual(['2: 4 EX granted', '2: 1 NL granted'])
    expect(everybody(race, [1, 2, 3])).toEqual([2, 2, 2])
  })

  test('who skips the view of the note moves it even when the new master cannot take it any more', () => {
    const race = mastered()
    race.hold(4, 1, 'EX')
    const skipped = race.nextView({ members: all, moves: move })
    race.install(skipped, [1, 2, 3])
    race.settle()
    race.change({ members: all, leaving: [2], knowsLastActive: false })
    expect(race.copies()).toEqual(['3: 4 EX granted', '3: 1 NL granted'])
  })
})

describe('a death at any step of a move loses no lock and grants none twice', () => {
  const steps = ['before', 'installed', 'told', 'opened'] as const

  /** Goes into the move as far as that step, and there one node dies. */
  function dies(race: Race, dead: NodeId, step: (typeof steps)[number]): void {
    const view = race.nextView({ members: all, moves: move })
    race.install(view, step === 'before' ? all.filter((id) => id !== dead) : all)
    if (step !== 'installed') race.settle()
    if (step === 'opened') {
      race.activate(view)
      race.settle()
    }
    race.dieMute(dead)
  }

  const deaths = [1, 2, 3].flatMap((dead) => steps.map((step) => [dead, step] as const))
  test.each(deaths)('node %i, %s', (dead, step) => {
    const race = mastered()
    const holder = race.request(4, 1, 'EX')
    race.settle()
    race.unlock(1, 1)
    const waiter = race.request(1, 2, 'PR')
    race.settle()
    dies(race, dead, step)
    const members = all.filter((id) => id !== dead)
    race.change({ members, knowsLastActive: step === 'opened' })
    expect(race.outcome(holder)).toBe('granted')
    expect(race.holders()).toEqual(['4 EX'])
    const [asker = 4] = members
    const later = race.request(asker, 3, 'CR')
    race.settle()
    expect(race.outcome(later)).toBeUndefined()
    race.release(4, 1)
    expect(race.outcome(later)).toBe('granted')
    expect(race.outcome(waiter)).toBe(dead === 1 ? undefined : 'granted')
    expect(new Set(everybody(race, members)).size).toBe(1)
  })
})

describe('a move crosses', () => {
  /** The view is installed everywhere while the call of node 4 is under way. */
  function crossing(before: (race: Race) => void, call: (race: Race) => number) {
    const race = mastered()
    before(race)
    race.settle()
    const made = call(race)
    const view = race.nextView({ members: all, moves: move })
    race.install(view)
    race.settle()
    race.activate(view)
    race.settle()
    expect(everybody(race, [1, 2, 3])).toEqual([2, 2, 2])
    return { race, outcome: race.outcome(made), value: race.value(made) }
  }
  const nothing = (): void => undefined

  test('a lookup', () => {
    const { outcome, race } = crossing(nothing, (before) => before.request(4, 1, 'EX'))
    expect(outcome).toBe('granted')
    expect(race.copies()).toContain('2: 4 EX granted')
  })

  test('a request to a known master', () => {
    const knows = (race: Race): void => void race.request(4, 9, 'NL')
    expect(crossing(knows, (race) => race.request(4, 1, 'EX')).outcome).toBe('granted')
  })

  test('a conversion down, which is done at once', () => {
    const holds = (race: Race): void => void race.request(4, 1, 'EX')
    const { outcome, race } = crossing(holds, (before) => before.convert(4, 1, 'CR'))
    expect(outcome).toBe('granted')
    expect(race.copies()).toContain('2: 4 CR granted')
  })

  test('an unlock that writes', () => {
    const holds = (race: Race): void => void race.request(4, 1, 'EX')
    const { outcome, race } = crossing(holds, (before) => before.unlock(4, 1, { writes: 'last' }))
    expect(outcome).toBe('unlocked')
    expect(race.read(4, 2, 'PR')).toEqual({ text: 'last', valid: true })
  })

  test('an unlock whose answer was under way', () => {
    const race = mastered()
    race.hold(4, 1, 'EX')
    const unlock = race.unlock(4, 1, { writes: 'last' })
    race.settle('1>4')
    race.change({ members: all, moves: move })
    expect(race.outcome(unlock)).toBe('unlocked')
    expect(race.read(3, 1, 'PR')).toEqual({ text: 'last', valid: true })
  })

  test('a cancel', () => {
    const race = mastered()
    race.hold(2, 1, 'EX')
    const waiter = race.request(4, 1, 'PR')
    race.settle()
    const cancel = race.cancel(4, 1)
    race.change({ members: all, moves: move })
    expect([race.outcome(waiter), race.outcome(cancel)]).toEqual(['cancelled', 'cancelled'])
    expect(race.copies()).toEqual(['2: 2 EX granted', '2: 1 NL granted'])
  })

  test('a retirement', () => {
    const race = mastered()
    race.release(1, 1)
    race.cluster.now += 20_000
    race.cluster.give(race.node(1), { kind: 'tick' })
    race.change({ members: all, moves: move })
    const [master] = everybody(race, [4])
    expect(everybody(race)).toEqual([master, master, master, master])
  })

  test('another change of its directory', () => {
    const later = nameIndexedBy([all, 3], [[1, 2, 4], 4])
    const race = new Race({ nodes: all, name: later })
    race.hold(1, 1, 'EX')
    // The directory node goes in the view that moves the name.
    race.die(3)
    race.change({ members: [1, 2, 4], moves: move })
    expect(everybody(race, [2, 4])).toEqual([2, 2])
    expect(race.copies()).toContain('2: 1 EX granted')
  })
})
