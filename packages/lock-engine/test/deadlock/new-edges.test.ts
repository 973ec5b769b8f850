/**
 * New edges that close a cycle among calls that have waited for long. Nothing else begins a search.
 */
import { describe, expect, test } from 'vitest'
import { type Held, outcomes, World } from '../harness/world.ts'

function newWorld(): { readonly world: World; readonly request: World['request'] } {
  const world = new World({ nodes: 2 })
  const request: World['request'] = (...asked) => {
    const held = world.request(...asked)
    world.settle()
    return held
  }
  return { world, request }
}

function deadlocks(...locks: readonly Held[]): number {
  return locks.flatMap(outcomes).filter((outcome) => outcome.startsWith('deadlock')).length
}

describe('a cycle among old calls is closed', () => {
  test('by a request that goes to the head, of a party that has nothing else', () => {
    const { world, request } = newWorld()
    const [one, two] = [world.session(1), world.session(2)]
    request(one, 'x', 'CR', { owner: 'a' })
    const writer = request(two, 'x', 'PW')
    request(two, 'y', 'EX', { owner: 'k' })
    const forWriter = request(two, 'x', 'PR', { owner: 'k' })
    const forY = request(one, 'y', 'EX', { owner: 'a' })
    world.cluster.pass(10_000)
    expect(deadlocks(forWriter, forY)).toBe(0)
    // Now k waits behind the new request, which waits for a, which waits for k.
    request(one, 'x', 'EX', { atHead: true })
    world.unlock(writer)
    world.cluster.pass(10_000)
    expect(deadlocks(forWriter, forY)).toBe(1)
  })

  test('by a lock that was granted past them', () => {
    const { world, request } = newWorld()
    const [one, two] = [world.session(1), world.session(2)]
    request(one, 'x', 'PR')
    request(one, 'y', 'EX', { owner: 'b' })
    const forX = request(one, 'x', 'EX', { owner: 'b' })
    const forY = request(two, 'y', 'EX', { owner: 'a' })
    world.cluster.pass(10_000)
    expect(deadlocks(forX, forY)).toBe(0)
    const reader = request(two, 'x', 'PR', { owner: 'a', anyOrder: true })
    expect(outcomes(reader)).toEqual(['granted PR'])
    world.cluster.pass(10_000)
    expect(deadlocks(forX, forY)).toBe(1)
  })
})

test('a session that is twice in one queue waits for itself from its first grant on', () => {
  const { world, request } = newWorld()
  const [one, two] = [world.session(1), world.session(2)]
  const holder = request(one, 'x', 'EX')
  const [first, second] = [0, 1].map(() => request(two, 'x', 'EX', { alone: false }))
  world.cluster.pass(10_000)
  expect(deadlocks(first, second)).toBe(0)
  world.unlock(holder)
  world.cluster.pass(10_000)
  expect([outcomes(first), deadlocks(second)]).toEqual([['granted EX'], 1])
})
