/** Leaving a lockspace, with each force, and what remains on the node. */
import { describe, expect, test } from 'vitest'
import type { LockMode } from '../src/model/messages.ts'
import { type Held, type Session, World } from './harness/world.ts'
import { type Force, internalLocks, leave, masteredBy3, open, openAt } from './spaces/calls.ts'

const forces = ['unused', 'idle', 'discard'] as const

/** A session has the lockspace open and has these locks. Its request in EX waits, because another session has PR. */
function sessionWith(modes: readonly LockMode[]) {
  const lost: number[] = []
  const world = new World({
    onEvent: (_process, _session, event) => event.kind === 'lost' && lost.push(event.lock),
  })
  world.hold(world.session(1), 'EX', 'PR')
  const session = world.session(1)
  open(world, session)
  for (const mode of modes) world.request(session, mode, mode)
  world.hold(session, 'elsewhere', 'EX', { space: 'other' })
  return { world, session, lost }
}

describe('force', () => {
  test.each<[string, LockMode[], readonly Force[]]>([
    ['no lock', [], forces],
    ['a request that waits', ['EX'], ['idle', 'discard']],
    ['a lock in NL', ['NL'], ['idle', 'discard']],
    ['a lock in CR', ['CR'], ['discard']],
    ['all of them', ['EX', 'NL', 'CR'], ['discard']],
  ])('%s', (_what, modes, allowed) => {
    for (const force of forces) {
      const { world, session, lost } = sessionWith(modes)
      const { said } = leave(world, session, force)()
      const isAllowed = allowed.includes(force)
      expect(said, force).toMatch(isAllowed ? /^left$/ : /^the session has /)
      expect(lost.toSorted(), force).toEqual(isAllowed ? modes.map((_, at) => at + 1) : [])
      expect(world.node(1).engine.lockCount, force).toBe(isAllowed ? 2 : modes.length + 3)
    }
  })

  test('a refusal says how many locks are in the way', () => {
    const { world, session } = sessionWith(['EX', 'NL', 'CR'])
    const refusal = (force: Force) => leave(world, session, force)().said
    expect(refusal('unused')).toBe('the session has 3 locks in this lockspace')
    expect(refusal('idle')).toBe(
      'the session has 1 lock in this lockspace that is granted in more than NL',
    )
    expect(refusal('hard' as Force)).toBe(
      'hard is no way to leave a lockspace: there are unused, idle and discard',
    )
  })
})

describe('an answer that arrives between the turns of a forced leave', () => {
  const noQueue = true
  test.each<[string, (world: World, session: Session) => Held]>([
    ['a cancel', (world, session) => waitFor(world, world.request(session, 'taken', 'EX'))],
    ['a grant', (world, session) => world.request(session, 'taken', 'CR')],
    ['a denial', (world, session) => world.request(session, 'taken', 'EX', { noQueue })],
    [
      'the cancel of a conversion',
      (world, session) => {
        const held = world.hold(session, 'taken', 'NL')
        world.convert(held, 'EX')
        return waitFor(world, held)
      },
    ],
  ])('%s: the call is lost, and its cancel finds nothing', (_what, ask) => {
    const world = new World({ nodes: 2, limits: { portion: 1 } })
    world.hold(world.session(2), 'taken', 'PR')
    const session = world.session(1)
    open(world, session)
    for (let at = 0; at < 20; at += 1) world.hold(session, `idle ${at}`, 'NL')
    const held = ask(world, session)
    const before = held.completions.length
    world.cancel(held)
    const left = leave(world, session, 'discard')
    while (!session.events.some(({ kind }) => kind === 'lost')) world.cluster.goOn(session.process)
    expect(held.completions).toHaveLength(before)
    world.pass(100)
    expect(held.completions.slice(before).map(({ outcome, mode }) => [outcome, mode])).toEqual([
      ['lost', undefined],
      ['nothing-to-cancel', undefined],
    ])
    expect([left().said, world.node(1).engine.held()]).toEqual(['left', []])
  })

  function waitFor(world: World, held: Held): Held {
    world.settle()
    return held
  }
})

describe('who leaves', () => {
  function openOnNode1() {
    const world = masteredBy3(3)
    const session = world.session(1)
    open(world, session, { attributes: { valueBytes: 8 } })
    world.settle()
    return { world, session }
  }

  test('a session that does not have it open is refused, and so is one that still waits for it', () => {
    const world = masteredBy3(3)
    const session = world.session(1)
    const words = 'the session does not have this lockspace open'
    expect(leave(world, session)().said).toBe(words)
    open(world, session)
    expect(leave(world, session)().said).toBe(words)
    world.settle()
    expect(leave(world, world.session(1))().said).toBe(words)
  })

  test('only the last session of the node frees the lock, and is told when that is done', () => {
    const { world, session } = openOnNode1()
    const other = world.session(1)
    open(world, other)
    expect(leave(world, session)().said).toBe('left')
    expect(world.cluster.underWay(1, 3)).toEqual([])
    const last = leave(world, other)
    expect(last().said).toBeUndefined()
    world.settle()
    expect([last().said, internalLocks(world)]).toEqual(['left', []])
  })

  test('the node frees the lock when the last session has ended', () => {
    const { world, session } = openOnNode1()
    const other = world.session(1)
    open(world, other)
    world.close(other)
    expect(world.cluster.underWay(1, 3)).toEqual([])
    world.close(session)
    expect(world.cluster.underWay(1, 3)).toMatchObject([{ kind: 'unlock' }])
  })

  test('a session that ends while it leaves hears nothing', () => {
    const { world, session } = openOnNode1()
    leave(world, session)
    world.close(session)
    // A new session with the same number must not hear the answer.
    const next = world.session(1, session.number)
    world.settle()
    expect([next.answers.size, internalLocks(world)]).toEqual([0, []])
  })

  test('a session that opens it while the last one leaves waits, and finds it closed', () => {
    const { world, session } = openOnNode1()
    const left = leave(world, session)
    const opened = open(world, session, { create: 'new' })
    expect(world.cluster.underWay(1, 3)).toMatchObject([{ kind: 'unlock' }])
    world.settle()
    expect([left().said, opened().attributes?.valueBytes]).toEqual(['left', 1_024])
  })

  test('other lockspaces stay open', () => {
    const { world, session } = openOnNode1()
    open(world, session, { space: 't' })
    leave(world, session)
    world.settle()
    expect(openAt(world, 1, { space: 't', create: 'existing' })().said).toBe('opened')
  })
})
