/**
 * Whether a lock costs the same when there are many others. Holdfast is measured against itself.
 */
import { totalmem } from 'node:os'
import type { NameRow } from '../measure/names.ts'
import { measureRanges } from '../measure/ranges.ts'
import { measureRounds } from '../measure/rounds.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { SingleNodeEngine } from '../measure/single-node-engine.ts'
import { startChild } from '../sides/start-child.ts'

/** The heap in which five million names fit, with memory left for the machine. */
const LARGE_HEAP_BYTES = 12 * 2 ** 30
const WAITERS = [10, 10_000]

export const scaleRows: readonly Row[] = [
  {
    name: 'names-cost',
    what: 'a lock among 1 k, 100 k and 5 M names',
    against: 'itself among the fewest',
    atMost: 1.5,
    measure: namesCost,
  },
  {
    name: 'waiters-cost',
    what: 'a grant among 10 and 10,000 waiters',
    against: 'itself among the fewest',
    atMost: 2,
    measure: async (options) => waitersCost(options),
  },
  {
    name: 'ranges-cost',
    what: 'a range among 10 and 100,000, the worst of three cases',
    against: 'itself among the fewest',
    // The ratio measured before the other rows were optimised. It reflects logarithmic cost and CPU cache
    // misses.
    atMost: 4,
    measure: async (options) => rangesCost(options),
  },
]

async function namesCost({ forMs, many }: MeasureOptions): Promise<Finding> {
  const most = totalmem() > LARGE_HEAP_BYTES ? 5 * many : 2 * many
  await using side = startChild('names', forMs / 6, most)
  const rows = JSON.parse(await side.receive()) as readonly NameRow[]
  const ratios = (of: (row: (typeof rows)[number]) => number): readonly number[] =>
    rows.map((row) => of(row) / of(rows[0] ?? row))
  const names = most.toLocaleString('en')
  const held = Math.max(...ratios(({ conversion }) => conversion))
  const costs = rows.map(({ newName }) => newName.toFixed(1)).join(', ')
  return {
    ratio: Math.max(...ratios(({ newName }) => newName)),
    detail: `${costs} µs, up to ${names}; a held lock up and down ${held.toFixed(2)}`,
  }
}

function waitersCost({ forMs }: MeasureOptions): Finding {
  const queues = WAITERS.map((waiters) => new Queue(waiters))
  const means = measureRounds(queues, () => 0, forMs / queues.length)
  const [few = Number.NaN, many = Number.NaN] = queues.map((queue) => means.get(queue))
  return { ratio: many / few, detail: `${few.toFixed(1)} µs, ${many.toFixed(1)} µs` }
}

function rangesCost({ forMs }: MeasureOptions): Finding {
  const rows = measureRanges(forMs / 9).filter(({ held }) => held === 100_000)
  const ratios = rows.map(({ ratio }) => ratio)
  const detail = rows.map(({ microseconds }) => `${microseconds.toFixed(1)} µs`).join(', ')
  return { ratio: Math.max(...ratios), detail }
}

/** One name with a holder and waiters, each in a session of its own. */
class Queue {
  readonly #node: SingleNodeEngine
  /** By session: the lock that it holds or waits for. */
  readonly #locks: number[] = []
  #holder = 0

  constructor(waiters: number) {
    const sessions = waiters + 1
    this.#node = new SingleNodeEngine(2 * sessions, sessions)
    for (let session = 0; session < sessions; session += 1) {
      this.#locks.push(this.#request(session, session === 0 ? 'granted' : undefined))
    }
  }

  /**
   * The holder unlocks, the next one is granted, and the former holder goes to the
   * end of the queue.
   */
  readonly run = (): void => {
    const holder = this.#holder
    this.#node.unlock(this.#locks[holder] ?? 0, 'granted', holder + 1)
    this.#locks[holder] = this.#request(holder, undefined)
    this.#holder = (holder + 1) % this.#locks.length
  }

  #request(session: number, outcome: 'granted' | undefined): number {
    return this.#node.request({ name: 'wanted', mode: 'EX', session: session + 1 }, outcome)
  }
}
