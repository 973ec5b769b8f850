import { expect, it } from 'vitest'
import { createLoneVoter, processOf, startLoneVoter, viewOf } from '../world/lone-voter.ts'

/** What a node says of itself and of the others, for command lines and status pages. */
it('the status has the members as the view has them, and as this node hears them', () => {
  const voter = createLoneVoter()
  const members = viewOf(6).members.map((seat) => {
    if (seat.node === 'a') return { ...seat, leaving: true }
    return seat.node === 'c' ? { ...seat, drained: true } : seat
  })
  const voters = viewOf(6).voters.slice(0, 2)
  const ghosts = [processOf('d')]
  voter.hear('a', { kind: 'view', view: viewOf(6, { members, voters, ghosts }), active: 5 })
  voter.machine.handle({ kind: 'unreachable', node: 'c' }, voter.now)
  const seat = { joined: 5, isLeaving: false, isDrained: false, isSelf: false, isSuspect: false }
  expect(voter.machine.status(voter.now + 7)).toEqual({
    self: { ...processOf('b'), address: 'addr-b' },
    seat: 'member',
    clusterId: 'x',
    epoch: 6,
    activeEpoch: 5,
    reason: 'test',
    leader: undefined,
    role: 'follower',
    lateness: 0,
    isDiskHung: false,
    awaitsInit: false,
    members: [
      {
        ...seat,
        ...processOf('a'),
        id: 1,
        address: 'addr-a',
        votes: 1,
        isLeaving: true,
        silentMs: 7,
      },
      { ...seat, ...processOf('b'), id: 2, address: 'addr-b', votes: 1, isSelf: true, silentMs: 0 },
      {
        ...seat,
        ...processOf('c'),
        id: 3,
        address: 'addr-c',
        votes: 0,
        isDrained: true,
        isSuspect: true,
        silentMs: 7,
      },
    ],
    ghosts,
    unheard: [],
    asking: [],
  })
})

it('the status names the seat of a node from its start to its end', () => {
  const seats: string[] = []
  const voter = startLoneVoter({
    format: 1,
    cluster: 'test',
    node: 'b',
    storageId: 'disk-b',
    view: viewOf(4, { members: [] }),
  })
  const look = (): void => void seats.push(voter.machine.status(voter.now).seat)
  look()
  voter.hear('a', { kind: 'view', view: viewOf(5), active: 5 })
  look()
  voter.machine.handle({ kind: 'leave' }, voter.now)
  look()
  voter.hear('a', { kind: 'view', view: viewOf(6, { members: [] }), active: 5 })
  look()
  expect(seats).toEqual(['joining', 'member', 'leaving', 'ended'])
  const { reason, epoch, members } = startLoneVoter(undefined).machine.status(0)
  expect([reason, epoch, members]).toEqual(['no view yet', 0, []])
})
