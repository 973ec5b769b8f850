import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { keyOf } from '../../src/model/resource-key.ts'
import { noteOf } from '../../src/remastering/move.ts'
import type { Process } from '../harness/cluster.ts'

export interface MoveScene {
  readonly names: readonly string[]
  readonly nodes: number
  readonly running: readonly Process[]
}

/** Mostly from the node that is the master, as it would propose; now and then of an older time. */
export function drawMoves(random: Random, { names, nodes, running }: MoveScene): readonly string[] {
  const moves: string[] = []
  while (random.chance(2, 5)) {
    const name = random.pick(names)
    const master = running.find(({ engine }) =>
      engine.locks(100).some(({ resource }) => resource.name === name),
    )
    const anyNode = 1 + random.below(nodes + 1)
    const from = random.chance(1, 6) ? anyNode : (master?.id ?? anyNode)
    const to = 1 + random.below(nodes + 1)
    moves.push(noteOf({ key: keyOf({ space: 'test', name }), from, to }))
  }
  return moves
}

/** In half of the lives a node keeps its weight. In the others each view draws it anew, as drains and joins change it. */
export function weightOf(seed: number | string, serial: number, views: number): number {
  const when = createRandom(`${seed}/weights`).chance(1, 2) ? '' : ` in ${views}`
  return createRandom(`${seed}/weight ${serial}${when}`).pick([0, 1, 1, 1, 1, 3])
}

/** A leaving node goes when all who stay have opened what it handed over. */
export function hasHandedOver(process: Process, all: readonly Process[]): boolean {
  const { view, open, engine } = process
  const own = view?.members.find(({ serial }) => serial === process.serial)
  if (view === undefined || own === undefined || own.eligible || !open || !engine.idle) return false
  const staying = view.members.filter(({ eligible }) => eligible)
  return staying.every(({ serial }) => all[serial - 1]?.view === view && all[serial - 1]?.open)
}
