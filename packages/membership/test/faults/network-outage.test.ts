/** The whole network fails for 5 s. Its connections then return one by one, and TCP delivers old requests. */
import { expect, it } from 'vitest'
import { running } from '../world/served.ts'
import { settled } from '../world/store-world.ts'

it.each([...'abc'])('voters do not evict %s, which reconnects a second late', (late) => {
  const world = running({ seed: 7 })
  for (const node of 'abc') world.isolate(node)
  world.run(5_000)
  world.healAll()
  world.isolate(late)
  world.run(1_200)
  world.healAll()
  world.run(5_000)
  expect(world.serves(...'abc')).toBe(true)
})

it.each([
  ['a request reaches the store first', 400, 0],
  ['one member reconnects a second late', 0, 1_200],
])('on a store nobody is evicted when %s', (_, peersMs, lastMs) => {
  for (let phaseMs = 0; phaseMs < 2_000; phaseMs += 400) {
    const world = settled('abc')
    world.run(phaseMs)
    const { epoch } = world.record.view
    const endAt = world.now + 5_000
    world.storeDelayMs = () => Math.max(0, endAt - world.now)
    world.isCut = (...ends) => world.now < endAt + peersMs + (ends.includes('c') ? lastMs : 0)
    world.run(12_000)
    expect(world.record.view.epoch, `phase ${phaseMs}`).toBe(epoch)
  }
})

it('a new connection to a suspect renews the lease at once', () => {
  const world = settled('abc')
  world.isCut = () => true
  world.isAway = () => true
  world.run(5_000)
  world.sent.clear()
  while (!world.sent.has('a b heartbeat')) world.run(10)
  world.run(50)
  world.isCut = () => false
  const { machine } = world.at('a')
  machine.handle({ kind: 'reached', node: 'b' }, world.now)
  world.run(30)
  expect(machine.mayContinue(world.now)).toBe(true)
})
