import { expect, test } from 'vitest'
import { createLockEngine } from '../src/index.ts'

test('a program that gives `settled` gets each step whole, and its transfers as a list', () => {
  const engine = createLockEngine({ limits: { portion: 2 } })
  const member = (id) => ({ id, joined: id, eligible: true, weight: 1 })
  const recover = (epoch, members) => {
    const view = { epoch, settled: epoch - 1, self: 1, members: members.map(member), notes: [] }
    const rests = [engine.install(view, 0)]
    const transfers = engine.transfers()
    for (const { to, record } of transfers) if (to === 1) engine.accept(1, record)
    rests.push(engine.resume(), engine.activate(0), engine.open(0))
    expect(rests).toEqual([undefined, undefined, undefined, undefined])
    return transfers
  }
  recover(1, [1])
  engine.handle({ kind: 'session-opened', session: 1, label: 'a' }, 0)
  for (let lock = 1; lock <= 100; lock += 1) {
    const resource = { space: 'a', name: `${lock}` }
    const terms = { mode: 'EX', noQueue: false, useValue: true, notify: false }
    const call = { kind: 'request', call: lock, lock, resource, ...terms }
    engine.handle({ kind: 'call', session: 1, call }, 0)
  }
  // About half of the names get another directory node.
  expect(recover(2, [1, 2]).filter(({ to }) => to === 2).length).toBeGreaterThan(25)
})
