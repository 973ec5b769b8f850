import { expect, test, vi } from 'vitest'
import { BroadcastRounds } from '../src/failover/broadcast-rounds.ts'
import { Registrations } from '../src/failover/registrations.ts'
import { FAILOVER } from '../src/failover/route-messages.ts'
import { type Route, RouteTable } from '../src/failover/route-table.ts'

/** A route that begins to register in this phase, in a view of one member. Rounds are numbered from 1. */
function registering(phase: Route['phase']) {
  const rounds = new BroadcastRounds({ send: vi.fn(), entryOf: vi.fn(), mayPoll: () => true })
  rounds.install([1])
  const registrations = new Registrations(rounds, vi.fn())
  const route = new RouteTable().add({ session: 1, id: 'a', number: 2, phase }, 0)
  const onRegistered = vi.fn()
  registrations.begin(route, { id: 'a', route: 2, waitMs: 7_000, node: 'n1' }, onRegistered)
  return { registrations, route, onRegistered, endRound: (ask: number) => rounds.onAnswer(1, ask) }
}

test('T8: a failover round does not complete a registration whose own round still waits', () => {
  const { registrations, route, onRegistered, endRound } = registering('replaying')
  const onReplaced = vi.fn()
  registrations.runRound(FAILOVER, route, onReplaced)
  endRound(2)
  expect(onReplaced).toHaveBeenCalledOnce()
  expect(registrations.of(route)?.isComplete).toBe(false)
  endRound(1)
  expect(onRegistered).toHaveBeenCalledOnce()
})

test('T5: a failover round completes a registration from before the confirm', () => {
  const { registrations, route, onRegistered, endRound } = registering('attached')
  registrations.runRound(FAILOVER, route)
  endRound(1)
  expect(onRegistered).toHaveBeenCalledOnce()
})
