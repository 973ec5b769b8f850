// @module-tag slow
/** The rule by which names move when the view changes. */
import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import { keyOf } from '../src/model/resource-key.ts'
import type { EngineMember, EngineView } from '../src/model/view.ts'
import { changeTo } from '../src/takeover/rule.ts'

const keys = Array.from({ length: 50 }, (_, name) => keyOf({ space: 's', name: `n${name}` }))

function view(epoch: number, lastActive: number, members: readonly EngineMember[]): EngineView {
  return { epoch, lastActive, self: 1, members, notes: [] }
}

test('a change that moves nothing keeps the master and the directory node of every name', () => {
  const random = createRandom('changes')
  const drawMembers = (epoch: number): readonly EngineMember[] =>
    [1, 2, 3]
      .filter((id) => id === 1 || random.chance(3, 4))
      .map((id) => {
        const joined = random.chance(1, 8) ? epoch : 1
        return { id, joined, eligible: random.chance(3, 4), weight: random.below(3) }
      })
  let calm = 0
  for (let round = 0; round < 20_000; round += 1) {
    const [two, three] = [drawMembers(2), random.chance(1, 2) ? drawMembers(3) : undefined]
    const newcomer = { id: 4, joined: 3, eligible: true, weight: random.below(2) }
    const before = changeTo(view(2, 1, two), view(1, 0, two))
    const after = view(3, random.chance(7, 8) ? 2 : 1, three ?? [...two, newcomer])
    const change = changeTo(after, before.view)
    if (!change.movesNothing) continue
    calm += 1
    for (const key of keys) {
      // Any mastery that was right in the view before.
      const mastery = before.apply(key, { master: random.pick(two).id, takenOver: random.below(3) })
      expect(change.apply(key, mastery)).toBe(mastery)
      expect(change.directory(key)).toBe(before.directory(key))
    }
  }
  expect(calm).toBeGreaterThan(500)
})
