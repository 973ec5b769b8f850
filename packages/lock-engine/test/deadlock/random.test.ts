// @module-tag slow
/** Random waits that change while searches run, against an observer who sees all tables at once. */
import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { QueueOrder } from '../../src/deadlock/queue-order.ts'
import { TablesGraph } from '../../src/deadlock/tables-graph.ts'
import { MasterTable } from '../../src/master/master-table.ts'
import type { MasterCopy } from '../../src/master/resource.ts'
import { deadlockMsDefault as deadlockMs } from '../../src/model/limits.ts'
import type { LockMode } from '../../src/model/messages.ts'
import type { Held } from '../harness/world.ts'
import { nameOfCall, Parties } from './parties.ts'

const delayMax = 30
const seeds = Array.from({ length: 60 }, (_, index) => `random-${index}`)
const { denyDeadlock } = MasterTable.prototype
const { due } = TablesGraph.prototype

afterEach(() => vi.restoreAllMocks())

interface Run {
  readonly faults: string[]
  /** All victims of the search, and those after the last random change. */
  victims: number
  late: number
}

/** Changes things at random for a while; then leaves them alone. With `isWasteful`, each victim takes another along. */
function run(seed: string, isWasteful = false): Run {
  const result: Run = { faults: [], victims: 0, late: 0 }
  let checked: ReadonlySet<string> = new Set()
  let isCalm = false
  const parties: Parties = new Parties({
    nodes: 4,
    seed,
    delayMax,
    onSend: ({ kind }) => {
      if (kind === 'deadlock-check') checked = parties.onCycles()
    },
  })
  function deny(masters: MasterTable, copy: MasterCopy, words: string): void {
    if (!parties.onCycles().has(callOf(copy))) {
      if (!checked.has(callOf(copy))) result.faults.push(`${words}: was on no cycle at the check`)
      else if (isCalm) result.faults.push(`${words}: was not needed`)
    }
    result.victims += 1
    if (isCalm) result.late += 1
    denyDeadlock.call(masters, copy, words)
  }
  vi.spyOn(MasterTable.prototype, 'denyDeadlock').mockImplementation(function (
    this: MasterTable,
    copy,
    words,
  ) {
    deny(this, copy, words)
    if (!isWasteful) return
    const queued = [...this.trees.resources].flatMap(({ waiting }) => [...waiting])
    const other = queued.find((one) => checked.has(callOf(one)))
    if (other !== undefined) deny(this, other, words)
  })
  const random = createRandom(`${seed}-changes`)
  const locks = new Set<Held>()
  for (let step = 0; step < 150; step += 1) {
    change(parties, random, locks)
    parties.world.pass(1 + random.below(random.chance(1, 10) ? deadlockMs : 2 * delayMax))
  }
  parties.world.pass(4 * delayMax)
  isCalm = true
  result.faults.push(...lastingCycles(parties))
  return result
}

function callOf({ holder, session, sessionLock, since }: MasterCopy): string {
  return nameOfCall({ holder, session: String(session), lock: sessionLock, since })
}

function change(parties: Parties, random: Random, locks: Set<Held>): void {
  for (const held of locks) {
    const last = held.completions.at(-1)
    if (last !== undefined && last.mode === undefined) locks.delete(held)
  }
  const isPending = ({ session, number }: Held): boolean =>
    session.process.engine
      .held()
      .some((one) => one.session === session.number && one.lock === number && one.wanted)
  const draw = random.below(20)
  if (locks.size === 0 || (draw < 9 && locks.size < 40)) {
    locks.add(request(parties, random))
    return
  }
  const held = random.pick([...locks])
  if (isPending(held)) {
    if (draw >= 15) parties.world.cancel(held)
  } else if (draw < 14) parties.convert(held, mode(random))
  else parties.world.unlock(held)
}

function request(parties: Parties, random: Random): Held {
  const session = `${1 + random.below(4)}/${1 + random.below(2)}`
  const name = `${1 + random.below(4)}/r${random.below(2)}`
  const whose = random.chance(1, 6) ? { owner: random.pick(['T', 'U']) } : {}
  const alone = !('owner' in whose) && random.chance(1, 8)
  const priority = random.pick([1, 128, 128, 200])
  const anyOrder = random.chance(1, 6)
  return parties.request(session, name, mode(random), { ...whose, alone, priority, anyOrder })
}

function mode(random: Random): LockMode {
  return random.pick(['CR', 'CW', 'PR', 'PW', 'EX', 'EX'])
}

/**
 * Only victims change the queues now. The search must find a call that is on cycles all the time within the bound.
 * The call is due after `deadlockMs`, a batch of a few rounds may be under way, and then its own batch comes.
 */
function lastingCycles(parties: Parties): readonly string[] {
  const boundMs = deadlockMs + 80 * delayMax
  for (let before = parties.onCycles(); before.size > 0;) {
    parties.world.pass(boundMs)
    const after = parties.onCycles()
    const lasting = [...before].filter((call) => after.has(call))
    if (lasting.length > 0) return [`a cycle lasted for ${boundMs} ms: ${lasting.join(', ')}`]
    before = after
  }
  return []
}

test('every victim was on a whole cycle, no cycle lasts, and no call loses in vain', () => {
  const runs = seeds.map((seed) => run(seed))
  for (const [at, { faults }] of runs.entries()) expect(faults, seeds[at]).toEqual([])
  expect(runs.reduce((sum, { victims }) => sum + victims, 0)).toBeGreaterThan(250)
  expect(runs.reduce((sum, { late }) => sum + late, 0)).toBeGreaterThan(20)
})

/** Makes random requests, and then lets only the search run. With `isFull`, it begins with every party that waits. */
function victimsOf(seed: string, isFull: boolean): readonly string[] {
  // All messages take the same time, so that the ages of calls of two masters can be compared.
  const parties = new Parties({ nodes: 4, seed, delayMax: 1, search: { pauseMs: 50 } })
  vi.spyOn(TablesGraph.prototype, 'due').mockImplementation(function (this: TablesGraph, ...asked) {
    const named = due.apply(this, asked)
    if (!isFull || named.length === 0) return named
    const all = parties.world.running.flatMap(({ engine }) => engine.locks(1_000))
    const waiting = all.filter(({ wanted }) => wanted !== undefined)
    return [...named, ...waiting.map((lock) => ({ party: parties.partyOf(lock), isNew: false }))]
  })
  const random = createRandom(`${seed}-requests`)
  const locks = Array.from({ length: 30 }, () => request(parties, random))
  const atOnce = parties.victims.length
  parties.world.pass(20 * deadlockMs)
  expect(parties.onCycles().size).toBe(0)
  return parties.victims
    .slice(atOnce)
    .map((held) => `request ${locks.indexOf(held)}`)
    .sort()
}

test('the victims are those of a search that begins with everybody who waits', () => {
  let victims = 0
  for (const seed of seeds) {
    const found = victimsOf(seed, false)
    expect(found, seed).toEqual(victimsOf(seed, true))
    victims += found.length
  }
  expect(victims).toBeGreaterThan(60)
})

describe('a planted bug is found:', () => {
  const isFound = (words: string, isWasteful = false): boolean =>
    seeds.some((seed) => run(seed, isWasteful).faults.some((fault) => fault.includes(words)))

  test('no second reading', () => {
    vi.spyOn(TablesGraph.prototype, 'isUnchanged').mockReturnValue(true)
    expect(isFound('was on no cycle')).toBe(true)
  })

  test('edges of the order in a queue left out', () => {
    vi.spyOn(QueueOrder.prototype, 'before').mockReturnValue([])
    expect(isFound('a cycle lasted')).toBe(true)
  })

  test('two victims for one cycle', () => {
    expect(isFound('was not needed', true)).toBe(true)
  })
})
