import { CLIENT_LIMITS, type SessionEvent, type SessionOutput } from '@holdfast/session'
import { expect, test } from 'vitest'
import type { Connection } from '../src/client/connection.ts'
import { ClientProcess } from '../src/client/process.ts'
import { VirtualSession } from '../src/client/session.ts'

const ignore = (): void => undefined
const time = { now: () => 0, at: ignore }
const process = new ClientProcess({ ...time, clockRate: 1, clockOffsetMs: 0, guardMs: 0 })
const survival = { ticket: 'a-secret-of-this-program', outliveMs: 0 }
const machine = { survival, numbers: { last: 1 }, backups: true }

function read(session: VirtualSession, event: SessionEvent): void {
  session.put({ kind: 'event', event })
}

function open(node: string, hear: (output: SessionOutput) => void): VirtualSession {
  const setup = { ...time, client: 'c1', process, limits: CLIENT_LIMITS, machine, hear }
  const session = new VirtualSession(setup)
  session.connection = { call: ignore, cut: ignore } as unknown as Connection
  read(session, { kind: 'opened', session: `${node}/1`, node, leaseMs: 4_000 })
  read(session, { kind: 'pong', call: machine.numbers.last, sent: 0, authorityMs: 1_000 })
  return session
}

test('a lock moves before its session ends, also when news of the second session causes that end', () => {
  const first = open('n1', ({ kind }) => {
    if (kind === 'adrift') second.continue(first)
  })
  const second = open('n2', (output) => {
    if (output.kind === 'no-backups') first.put({ kind: 'disconnected', reason: 'cut' })
    if (output.kind === 'moved' && first.gaveAway(output.lock)) second.took(output.lock)
  })
  const lock = { call: 1, lock: 1, mode: 'PR' } as const
  const terms = { resource: { space: 's', name: 'a' }, noQueue: false, useValue: false }
  first.put({ kind: 'call', call: { kind: 'request', ...lock, ...terms, notify: false } })
  read(first, { kind: 'completion', ...lock, outcome: 'granted' })
  first.put({ kind: 'second', isOpen: true })
  first.put({ kind: 'back-up-now', locks: [1] })
  second.backUp(first, [1])
  read(second, { kind: 'inherited', lock: 1, mode: 'PR' })
  read(second, { kind: 'continued', call: machine.numbers.last, isKnown: true })
  expect([first.hasEnded, second.holdsLocks]).toEqual([true, true])
})
