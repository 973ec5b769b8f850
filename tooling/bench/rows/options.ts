/** What a usual option adds to the cost of a lock. Each row gives the worst option, and lists them all. */

import { median } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { compareVariants, costOf } from '../measure/variants.ts'
import { startDaemons } from '../sides/daemons.ts'
import { unlocking } from '../sides/holdfast.ts'
import { USUAL } from '../sides/usual-options.ts'
import { holdLocks } from './memory.ts'

const HELD = 100_000

export const optionRows: readonly Row[] = [
  {
    name: 'options-cpu',
    what: 'a pair with an option, 128 in flight, processor time of client and nodes',
    against: 'no option',
    atMost: 1.15,
    measure: measureTime,
  },
  {
    name: 'options-bytes',
    what: 'a held lock with an option, heap of client and node',
    against: 'no option',
    atMost: 1.15,
    measure: measureBytes,
  },
]

async function measureTime(options: MeasureOptions): Promise<Finding> {
  await using daemons = await startDaemons(options)
  const space = (await daemons.connect(0)).lockspace('bench')
  const lanes = Math.ceil(128 * options.scale)
  const plain = costOf(unlocking(space), lanes, daemons.pids)
  const ratios = new Map<string, number>()
  const costs: number[] = []
  for (const [name, given] of Object.entries(USUAL)) {
    const withOption = costOf(unlocking(space, given), lanes, daemons.pids)
    const { theirs, ratio } = await compareVariants(withOption, plain, options.forMs)
    ratios.set(name, ratio)
    costs.push(theirs)
  }
  return worstOf(ratios, `${median(costs).toFixed(0)} µs`)
}

async function measureBytes({ scale }: MeasureOptions): Promise<Finding> {
  const bytesWith = async (option?: string): Promise<number> => {
    const { node, client } = await holdLocks(Math.ceil(HELD * scale), option)
    return node + client
  }
  const plain = await bytesWith()
  const ratios = new Map<string, number>()
  for (const name of Object.keys(USUAL)) ratios.set(name, (await bytesWith(name)) / plain)
  return worstOf(ratios, `${plain.toFixed(0)} B`)
}

function worstOf(ratios: ReadonlyMap<string, number>, plain: string): Finding {
  const each = Array.from(ratios, ([name, ratio]) => `${name} ${ratio.toFixed(2)}`)
  return { ratio: Math.max(...ratios.values()), detail: `${each.join(', ')}; ${plain} without` }
}
