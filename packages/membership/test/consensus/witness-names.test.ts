import { describe, expect, it } from 'vitest'
import { createLoneVoter, type LoneVoter, viewOf } from '../world/lone-voter.ts'
import { joining, lead } from '../world/roles.ts'
import { started } from '../world/world.ts'

const asWitness = { ...joining, role: 'witness', votes: 2 }
const otherDisk = { life: 1, storageId: 'disk-other' }

/** Calls `speak` again and again, for longer than a probation. Returns the view that the leader has proposed. */
function proposedAfter(leader: LoneVoter, speak: (turn: number) => void) {
  for (let turn = 0; turn < 15; turn += 1) {
    speak(turn)
    leader.pass(450)
  }
  return leader.disk?.accepted?.view
}

describe('of two new witnesses with one name', () => {
  it.each([
    ['the first one gets the vote', true, 'disk-w'],
    ['the second one gets the vote when the first one has died', false, 'disk-other'],
  ])('%s', (_, isAlive, storageId) => {
    const leader = lead(createLoneVoter())
    const view = proposedAfter(leader, (turn) => {
      if (isAlive || turn === 0) leader.hear('w', asWitness)
      leader.hear('w', asWitness, otherDisk)
    })
    expect(view?.voters.at(-1)).toMatchObject({ node: 'w', storageId })
  })
})

describe('a process that wants to be a member under the name of a witness', () => {
  it.each([
    ['waits while the witness answers', true, 'disk-other', undefined],
    ['joins when the witness has died', false, 'disk-other', 'w joined'],
    ['joins with the disk of the witness', false, 'disk-w', 'w joined'],
  ])('%s', (_, isAlive, storageId, reason) => {
    const leader = createLoneVoter()
    const witness = { node: 'w', storageId: 'disk-w', votes: 2, address: 'addr-w' }
    const voters = [...viewOf(6).voters, witness]
    leader.hear('c', { kind: 'view', view: viewOf(6, { voters }), active: 6 })
    lead(leader, ['a', 'c'])
    const view = proposedAfter(leader, () => {
      if (isAlive) leader.hear('w', { kind: 'heard' })
      leader.hear('w', joining, { life: 1, storageId })
    })
    expect(view?.reason).toBe(reason)
  })
})

describe('a witness that has just got the vote of its lost disk', () => {
  it('keeps it over a short pause, though a member stands by', () => {
    const hosts = { w: { joinAs: 'witness' }, d: { votes: 1 } } as const
    const world = started({ genesis: ['a', 'b', 'w'], hosts })
    world.start('d')
    world.run(4000)
    world.crash('w')
    world.start('w', { disk: 'lost' })
    const { machine } = world.process('a')
    expect(world.runUntil(() => machine.view?.reason === 'voters changed', 3000)).toBeDefined()
    expect(world.votersAt('a')).toEqual(['a', 'b', 'w'])
    world.pause('w', 300)
    world.run(6000)
    expect(world.votersAt('a')).toEqual(['a', 'b', 'w'])
  })
})
