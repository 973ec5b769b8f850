// @module-tag slow
/** A tree with more resources, and locks, than the call of a function can have arguments. */
import { expect, test } from 'vitest'
import { createLockEngine, type EngineInput } from '../src/index.ts'
import type { EngineMember } from '../src/internal.ts'
import { openFirstView } from './harness/first-view.ts'

const width = 130_000
const plain = { noQueue: false, useValue: false, notify: false }

const members = (...leaving: number[]): EngineMember[] =>
  [1, 2].map((id) => ({ id, joined: 1, eligible: !leaving.includes(id), weight: id === 1 ? 1 : 0 }))

test('a master can leave with it, and its locks can be unlocked by one call', () => {
  const engine = createLockEngine({ limits: { locksPerSessionMax: width + 1 } })
  const give = (input: EngineInput): void => {
    engine.handle(input, 0)
    engine.drain()
  }
  openFirstView(engine, members())
  give({ kind: 'session-opened', session: 1, label: 'wide' })
  for (let lock = 1; lock <= width + 1; lock += 1) {
    const resource = { space: 's', name: `${lock}` }
    const place = lock === 1 ? { resource } : { resource, parent: 1 }
    const call = { kind: 'request', call: lock, lock, mode: 'NL', ...plain, ...place } as const
    give({ kind: 'call', session: 1, call })
  }
  Array.from(
    engine.install({ epoch: 2, lastActive: 1, self: 1, members: members(1), notes: [] }, 0) ?? [],
  )
  const portions = [engine.transfers()]
  while (portions.at(-1)?.isOver === false) portions.push(engine.transfers())
  const values = portions
    .flatMap(({ transfers }) => transfers)
    .filter(({ record }) => record.kind === 'value')
  expect(values).toHaveLength(width + 1)
  const call = { kind: 'unlock', call: width + 2, lock: 1, subtree: 'with' } as const
  give({ kind: 'call', session: 1, call })
  const held = engine.held()
  expect([held.length, held.every(({ unlocking }) => unlocking)]).toEqual([width + 1, true])
})
