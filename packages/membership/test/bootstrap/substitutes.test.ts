import { foundAnew } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import { describe, expect, it } from 'vitest'
import { firstView } from '../../src/by-voters/bootstrap.ts'
import { capabilityOf, successorOf } from '../../src/by-voters/substitutes.ts'
import type { Reply, VoterState } from '../../src/by-voters/voter-state.ts'
import { isView } from '../../src/model/check-view.ts'
import { GHOSTS_MAX, MEMBERS_MAX, REPLACED_MAX } from '../../src/model/limits.ts'
import { processOf, startLoneVoter, viewOf } from '../world/lone-voter.ts'
import { World } from '../world/world.ts'

/** Who may found a cluster in the place of one that cannot go on. */
const view = viewOf(5, { ghosts: [processOf('d')], replaces: ['w'] })
const voices = (...disks: readonly string[]) =>
  disks.map((storageId, index) => ({ node: 'abc'.charAt(index), storageId }))

describe('those who answered', () => {
  it('go on with a quorum of the old disks, and found anew only when all have others', () => {
    expect(capabilityOf(view, [], voices('disk-a', 'disk-b', 'new'))).toBe('go on')
    expect(capabilityOf(view, [], voices('disk-a', 'new', 'new'))).toBeUndefined()
    expect(capabilityOf(view, [], voices('new', 'new'))).toBeUndefined()
    expect(capabilityOf(view, [], voices('new', 'new', 'new'))).toBe('found')
  })

  it('found anew when all that the view counts on was in memory', () => {
    const voters = view.voters.map((voter) => ({ ...voter, storageId: `memory-${voter.node}` }))
    const inMemory = { ...view, voters }
    expect(capabilityOf(inMemory, [], voices('memory-a', 'new', 'new'))).toBe('found')
  })
})

describe('a substitute that has accepted the first view of a successor', () => {
  it('goes on with its old cluster when that has decided another view', () => {
    const disk = { format: 1, cluster: 'test', node: 'b', storageId: 'new disk' } as const
    const substitute = startLoneVoter({ ...disk, view: viewOf(5) })
    const voters = viewOf(5).voters.map((voter) => ({ ...voter, storageId: 'new disk' }))
    const successor = successorOf(viewOf(5), { clusterId: 'y', voters, founded: 7 })
    substitute.hear('a', { kind: 'propose', ballot: { round: 20, node: 'a' }, view: successor })
    expect(substitute.disk?.accepted?.view.clusterId).toBe('y')
    // The votes had passed to disks that are not lost, and this substitute did not know.
    substitute.hear('c', { kind: 'view', view: viewOf(6), active: 5 }, { epoch: 6 })
    expect(substitute.disk?.view?.epoch).toBe(6)
    expect(substitute.disk?.accepted).toBeUndefined()
  })
})

describe('a cluster that an operator founds anew', () => {
  it('needs the record of a node that was in the old one, as a voter or as a mere member', () => {
    const record = { format: 1, cluster: 'test', node: 'd', storageId: 'disk-d' }
    const reason = 'this node was never a member of a cluster'
    expect(foundAnew({ record, clusterId: 'y', founded: 7 })).toEqual({ kind: 'refused', reason })
    expect(foundAnew({ record: { ...record, view }, clusterId: 'y', founded: 7 })).toMatchObject({
      record: { view: { voters: [{ node: 'd', address: '' }] } },
    })
  })

  it('has one voter, no members, and waits for all who acted in the old one', () => {
    const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-b', view }
    expect(foundAnew({ record, clusterId: 'y', founded: 7 })).toMatchObject({
      kind: 'ok',
      before: view,
      record: {
        view: {
          clusterId: 'y',
          epoch: 1005,
          members: [],
          voters: [{ node: 'b', storageId: 'disk-b', votes: 1, address: 'addr-b' }],
          ghosts: [processOf('a'), processOf('b'), processOf('c'), processOf('d')],
          replaces: ['x', 'w'],
          reason: 'founded anew',
        },
      },
    })
  })

  it('waits for the longest promise that the old one may have made', () => {
    const formerOf = (promiseMs: number, more: object = {}): unknown => {
      const last = { ...view, timing: { ...view.timing, promiseMs, rho: 0.02 } }
      const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-b', view: last }
      const anew = foundAnew({ record, clusterId: 'y', founded: 7, ...more })
      return anew.kind === 'ok' && anew.record.view?.former
    }
    expect(formerOf(3000)).toEqual({ epoch: 5, promiseMs: 10_000, rho: 0.02 })
    expect(formerOf(30_000)).toMatchObject({ promiseMs: 30_000 })
    expect(formerOf(3000, { promiseMsMax: 4000 })).toMatchObject({ promiseMs: 4000 })
  })

  it('waits that long also when it knows no ghost, because it may not know all members', () => {
    const last = viewOf(5, { members: [] })
    const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-b', view: last }
    const anew = foundAnew({ record, clusterId: 'y', founded: 7 })
    const world = new World({ seed: 1, genesis: ['b'] })
    world.host('b').sim.disk.record = anew.kind === 'ok' ? anew.record : undefined
    world.start('b')
    const waitedMs = world.runUntil(() => world.serves('b'), 20_000)
    expect(waitedMs).toBeGreaterThan(11_000)
    expect(waitedMs).toBeLessThan(12_000)
  })

  it('has a view within all limits, however long the old one has lasted', () => {
    const ghosts = Array.from({ length: GHOSTS_MAX + MEMBERS_MAX }, () => processOf('d'))
    const replaces = Array.from({ length: REPLACED_MAX }, (_, number) => `${number}`)
    const old = viewOf(5, { ghosts, replaces })
    const next = successorOf(old, { clusterId: 'y', voters: old.voters, founded: 7 })
    // The substitutes had founded another one before, and lost its disks, too.
    const accepted = { ballot: { round: 1, node: 'a' }, view: viewOf(1005, { clusterId: 'z' }) }
    const reply = { node: 'a', storageId: 'new', address: '', accepted } as unknown as Reply
    const substitute = { memory: { view: old }, options: {}, random: createRandom('substitute') }
    const last = firstView(substitute as unknown as VoterState, [reply])
    expect(last.replaces.slice(0, 2)).toEqual(['z', 'x'])
    for (const any of [old, next, last]) expect(isView(any)).toBe(true)
  })
})
