/** A program loses its locks during a move, and they still come to its next session. */
import {
  createSessionMachine,
  type LockListener,
  type SessionInput,
  type SessionMachine,
} from '@holdfast/session'
import { beforeEach, expect, test } from 'vitest'
import { MachineCluster, named } from './cluster.ts'

interface Line {
  readonly node: string
  readonly session: number
  readonly machine: SessionMachine
  /** How many events the program has read. */
  read: number
  isCut: boolean
}

const survival = { ticket: 'a-secret-of-this-program', outliveMs: 5_000 }
const numbers = { last: 0 }
const ignore = (): void => undefined
const deaf: LockListener = { heardBlocking: ignore, heardUnlocked: ignore, heardLost: ignore }
let cluster: MachineCluster
let lines: Line[]
let first: Line

beforeEach(() => {
  cluster = new MachineCluster().ready()
  lines = []
  first = open('n1')
})

function open(node: string): Line {
  const machine = createSessionMachine(undefined, { survival, numbers })
  const line = { node, session: cluster.session(node), machine, read: 0, isCut: false }
  lines.push(line)
  run(50)
  return line
}

function put({ node, session, machine, isCut }: Line, input: SessionInput): void {
  machine.handle(input, cluster.now)
  for (const output of machine.drain()) {
    if (output.kind === 'send' && !isCut)
      cluster.give(node, { kind: 'session-call', session, call: output.call })
  }
}

function run(lengthMs: number): void {
  for (let passed = 0; passed < lengthMs; passed += 10) {
    cluster.run(10)
    for (const line of lines) {
      const events = line.isCut ? [] : cluster.heard(line.node, line.session).slice(line.read)
      line.read += events.length
      for (const event of events) put(line, { kind: 'event', event })
      put(line, { kind: 'tick' })
    }
  }
}

function request(name: string, terms: { persistent?: true; parent?: number } = {}): number {
  const lock = first.machine.nextNumber()
  const plain = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
  const call = { kind: 'request', call: lock, lock, ...named(name), ...plain, ...terms } as const
  put(first, { kind: 'call', call, listener: { ...deaf, parentNumber: terms.parent } })
  return lock
}

function hold(...asked: Parameters<typeof request>): number {
  const lock = request(...asked)
  run(50)
  return lock
}

function cut(line: Line): void {
  line.isCut = true
  put(line, { kind: 'disconnected', reason: 'cut' })
}

/** The next session asks for the locks just before the program has to stop trusting them. */
function moveTooLate(): Line {
  cut(first)
  const next = open('n2')
  run(first.machine.trustedUntil - cluster.now - 10)
  put(next, { kind: 'continue', former: first.machine.former })
  cluster.run(10)
  put(first, { kind: 'tick' })
  expect(first.machine.ended).toBeDefined()
  return next
}

/** The locks of all nodes, when the move is over. */
function left(): readonly string[] {
  run(1_000)
  const texts = [...cluster.nodes].flatMap(([node, { machine }]) =>
    machine.engine
      .held()
      .map(({ resource, orphan }) => `${resource.name} ${orphan ? 'orphan' : 'held'} ${node}`),
  )
  return texts.sort()
}

test('a persistent lock stays as an orphan, and another lock is freed', () => {
  hold('lasting', { persistent: true })
  hold('plain')
  const next = moveTooLate()
  expect(left()).toEqual(['lasting orphan n2'])
  expect(next.machine.ended).toBe(undefined)
})

test.each([1, 20])('the lock above it stays, too, when a packet takes %i ms', (latencyMs) => {
  const parent = hold('top')
  hold('plain', { parent: hold('lasting', { persistent: true, parent }) })
  hold('beside', { parent })
  cluster.latencyMs = latencyMs
  moveTooLate()
  expect(left()).toEqual(['lasting orphan n2', 'top orphan n2'])
})

test('the lock stays when it comes only to a third session', () => {
  hold('lasting', { persistent: true })
  const second = moveTooLate()
  cut(second)
  put(open('n3'), { kind: 'continue', former: second.machine.former })
  expect(left()).toEqual(['lasting orphan n3'])
})

test('the lock stays when the move is over, but the second node has not read the give-up', () => {
  hold('lasting', { persistent: true })
  const second = moveTooLate()
  second.isCut = true
  for (const event of cluster.heard('n2', second.session).slice(second.read))
    put(second, { kind: 'event', event })
  put(open('n3'), { kind: 'continue', former: second.machine.former })
  expect(left()).toEqual(['lasting orphan n3'])
})

test('a grant that the program has not heard of leaves no orphan', () => {
  hold('plain')
  request('unheard', { persistent: true })
  moveTooLate()
  expect(left()).toEqual([])
})

test.each([
  [{}, 'child', ['top']],
  [{ orphan: true }, 'child', ['child', 'top']],
  [{ subtree: 'below' }, 'top', ['top']],
  [{ subtree: 'with' }, 'top', []],
] as const)('an unsent unlock with %j of the %s leaves %j', (terms, which, orphans) => {
  const top = hold('top', { persistent: true })
  const lock = { top, child: hold('child', { persistent: true, parent: top }) }[which]
  cut(first)
  const call = first.machine.nextNumber()
  put(first, { kind: 'call', call: { kind: 'unlock', call, lock, ...terms } })
  moveTooLate()
  expect(left()).toEqual(orphans.map((name) => `${name} orphan n2`))
})

test('a revoked lock leaves no orphan, although its node has not heard the answer', () => {
  hold('plain')
  const locks = [hold('revoked', { persistent: true })]
  first.isCut = true
  put(first, { kind: 'event', event: { kind: 'revoking', locks, detail: 'by an operator' } })
  moveTooLate()
  expect(left()).toEqual([])
})

test('a persistent adoption that the program has not heard of leaves the orphan', () => {
  hold('plain')
  const unlock = {
    kind: 'unlock',
    lock: hold('lasting', { persistent: true }),
    orphan: true,
  } as const
  put(first, { kind: 'call', call: { ...unlock, call: first.machine.nextNumber() } })
  run(50)
  const lock = first.machine.nextNumber()
  const terms = { mode: 'EX', useValue: false, notify: false, persistent: true } as const
  put(first, {
    kind: 'call',
    call: { kind: 'adopt', call: lock, lock, ...named('lasting'), ...terms },
  })
  moveTooLate()
  expect(left()).toEqual(['lasting orphan n2'])
})
