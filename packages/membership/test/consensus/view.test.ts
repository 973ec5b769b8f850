import { TIMING_DEFAULT, type View } from '@holdfast/membership'
import { isNewcomer } from '@holdfast/membership/internal'
import { expect, it } from 'vitest'
import { isView } from '../../src/model/check-view.ts'
import { RHO_MAX } from '../../src/model/timing.ts'
import { isSameElectorate, isSameProcess, isVoterOf } from '../../src/model/view.ts'
import { processOf, viewOf } from '../world/lone-voter.ts'
import { started } from '../world/world.ts'

const [a, b, c] = viewOf(5).voters
if (a === undefined || b === undefined || c === undefined) throw new Error('the view has voters')

it.each<readonly [what: string, isSame: boolean, change: Partial<View>]>([
  ['another order', true, { voters: [c, a, b] }],
  ['another address', true, { voters: [a, b, { ...c, address: 'elsewhere' }] }],
  ['a vote less', false, { voters: [a, b] }],
  ['another disk', false, { voters: [a, b, { ...c, storageId: 'new' }] }],
  ['a heavier vote', false, { voters: [a, b, { ...c, votes: 2 }] }],
  ['another name', false, { voters: [a, b, { ...c, node: 'd' }] }],
  ['a tie breaker', false, { tieBreaker: 'a' }],
])('%s changes who decides the next view: %s', (_, isSame, change) => {
  expect(isSameElectorate(viewOf(5), viewOf(6, change))).toBe(isSame)
})

it('another tie breaker changes who decides the next view', () => {
  const [withA, withB] = ['a', 'b'].map((tieBreaker) => viewOf(5, { tieBreaker }))
  if (withA === undefined || withB === undefined) throw new Error('there are two views')
  expect(isSameElectorate(withA, withB)).toBe(false)
})

it('a process is one start of one node, and a voter is a node with its disk', () => {
  const others = [processOf('a'), processOf('a', 1), { ...processOf('a'), node: 'b' }]
  expect(others.map((other) => isSameProcess(processOf('a'), other))).toEqual([true, false, false])
  const disks = ['disk-a', 'disk-b', undefined]
  expect(disks.map((disk) => isVoterOf(viewOf(5), 'a', disk))).toEqual([true, false, false])
})

it('a view may be as large as its limits, and its lists name nobody twice', () => {
  const isFine = (change: Partial<View>): boolean => isView(viewOf(5, change))
  const notes = ['x'.repeat(384), ...Array.from({ length: 25 }, () => 'x'.repeat(640))].map(
    (text) => ({ epoch: 5, text }),
  )
  expect(isFine({ notes })).toBe(true)
  expect(isFine({ notes: [...notes, { epoch: 5, text: 'x' }] })).toBe(false)
  expect(isFine({ voters: [a, b, { ...c, node: 'a' }] })).toBe(false)
  expect(isFine({ timing: { ...TIMING_DEFAULT, suspectMs: 1 } })).toBe(false)
  expect([0, 1].map((epoch) => isFine({ epoch, lastActive: 0 }))).toEqual([false, true])
})

it('a newcomer is a member that no active view had, unless that holds for all', () => {
  const newcomersIn = (joined: readonly number[]): readonly number[] => {
    const members = viewOf(6).members.map((seat, index) => ({
      ...seat,
      joined: joined[index] ?? 0,
    }))
    const view = viewOf(6, { members, lastActive: 4 })
    return view.members.flatMap((member) => (isNewcomer(view, member) ? [member.joined] : []))
  }
  expect(newcomersIn([3, 4, 5])).toEqual([5])
  expect(newcomersIn([4, 6, 5])).toEqual([6, 5])
  expect(newcomersIn([5, 5, 6])).toEqual([])
})

it('a view needs a voter, and a former clock rate within the bounds', () => {
  const hasFormer = (rho: number): boolean =>
    isView(viewOf(5, { former: { epoch: 4, promiseMs: 3000, rho } }))
  expect([-0.01, 0, RHO_MAX, RHO_MAX + 0.01].map(hasFormer)).toEqual([false, true, true, false])
  expect(isView(viewOf(5, { voters: [] }))).toBe(false)
})

it('a view has no field without a value, so it is the same before and after the wire', () => {
  const world = started({ seed: 1 }, 2000)
  world.crash('c')
  world.run(5000)
  const { views } = world.process('a')
  expect(views.map((view) => Object.values(view).includes(undefined))).toEqual([false, false])
})
