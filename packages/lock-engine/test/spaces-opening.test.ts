/** Opening a lockspace on node 1, while the answers of the master take their time. */
import { describe, expect, test } from 'vitest'
import { defaultAttributes } from '../src/model/space-attributes.ts'
import { lastOutcome, World } from './harness/world.ts'
import { internalLocks, leave, masteredBy3, open, openAt, settleUpTo } from './spaces/calls.ts'

const small = { valueBytes: 16, deadlockMs: 0, mastering: 'hash' } as const
const NOBODY = 'nobody has this lockspace open'
const NOT_NEW = 'somebody has this lockspace open already, and it was to be new'

/** Changes the next message that node 3 has sent to node 1. */
function forgeAnswer({ cluster }: World, fields: object): void {
  Object.assign(cluster.underWay(3, 1)[0] as object, fields)
}

describe('nobody has it open', () => {
  test('the first takes all of it, writes the attributes, and shares it', () => {
    const world = masteredBy3(3)
    const call = openAt(world, 1, { attributes: { valueBytes: 16 } })
    settleUpTo(world, 'granted')
    expect([call(), internalLocks(world)]).toEqual([{}, ['3: 1 EX']])
    world.settle()
    expect(call()).toEqual({ said: 'opened', attributes: { ...defaultAttributes, valueBytes: 16 } })
    expect(internalLocks(world)).toEqual(['3: 1 PR'])
  })

  test('those who wait come in behind the first who may create it, or not at all', () => {
    const world = masteredBy3(3)
    const calls = [
      openAt(world, 1, { create: 'existing' }),
      openAt(world, 1, { create: 'existing' }),
      openAt(world, 1, { create: 'new', attributes: small }),
      openAt(world, 1, { create: 'existing' }),
      openAt(world, 1, { create: 'new' }),
      openAt(world, 1, { attributes: { mastering: 'directory' } }),
    ]
    world.settle()
    expect(calls.map((call) => call())).toEqual([
      { said: NOBODY },
      { said: NOBODY },
      { said: 'opened', attributes: small },
      { said: 'opened', attributes: small },
      { said: NOT_NEW },
      { said: expect.stringContaining('mastering is hash, not directory') },
    ])
  })
})

describe('somebody has it open', () => {
  function openAt3(): World {
    const world = masteredBy3(3)
    openAt(world, 3, { attributes: small })
    return world
  }

  test.each([
    [{ create: 'new' }, NOT_NEW],
    [
      { attributes: { valueBytes: 64, deadlockMs: 5 } },
      'this lockspace is open with other attributes: valueBytes is 16, not 64; deadlockMs is 0, not 5',
    ],
  ] as const)('%j is refused, and the node frees its lock', (options, said) => {
    const world = openAt3()
    const call = openAt(world, 1, options)
    settleUpTo(world, 'unlock')
    expect(call()).toEqual({ said })
    // The attributes do not count on a node whose sessions were all refused.
    const held = world.request(world.session(1), 'r', 'EX', { useValue: true })
    world.cluster.settle((_from, to) => to.id !== 3)
    world.unlock(held, { value: new Uint8Array(17) })
    world.settle()
    expect(lastOutcome(held)).toBe('unlocked')
    expect(internalLocks(world)).toEqual(['3: 3 PR'])
  })

  test('attributes of a later version are refused in words', () => {
    const world = openAt3()
    const call = openAt(world, 1)
    settleUpTo(world, 'granted')
    forgeAnswer(world, { value: Uint8Array.of(2, 0, 0) })
    world.settle()
    expect(call().said).toBe(
      'somebody has this lockspace open, but its attributes are kept in version 2, this node reads version 1',
    )
    expect(internalLocks(world)).toEqual(['3: 3 PR'])
  })

  test('further sessions of the node join without a message, by the same rules', () => {
    const world = openAt3()
    openAt(world, 1)
    world.settle()
    const { sent } = world.cluster
    const same = openAt(world, 1, { create: 'existing', attributes: { deadlockMs: 0 } })
    expect(same()).toEqual({ said: 'opened', attributes: small })
    expect(openAt(world, 1, { create: 'new' })().said).toBe(NOT_NEW)
    expect(openAt(world, 1, { attributes: { deadlockMs: 1 } })().said).toContain('is 0, not 1')
    expect(world.cluster.sent).toBe(sent)
  })

  test('a session that opens it twice has it open once', () => {
    const world = new World()
    const session = world.session(1)
    open(world, session, { attributes: small })
    expect(open(world, session)().said).toBe('opened')
    expect(open(world, session, { attributes: { valueBytes: 17 } })().said).toContain('is 16')
    expect(leave(world, session)().said).toBe('left')
    expect(leave(world, session)().said).toBe('the session does not have this lockspace open')
  })
})

describe('node 2 has all of it and dies before it writes', () => {
  /** Returns when the grant in PR is on its way to node 1. */
  function creatorDies<Result>(openAt1: (world: World) => Result): [World, Result] {
    const world = masteredBy3(3)
    openAt(world, 2)
    settleUpTo(world, 'granted')
    const result = openAt1(world)
    settleUpTo(world, 'granted')
    world.halt(2, { mute: true })
    const view = world.propose()
    world.installAll(view)
    world.activateAll(view)
    settleUpTo(world, 'granted')
    return [world, result]
  }

  test.each([
    ['not valid', { value: Uint8Array.of(2, 0, 0), valid: false }],
    ['empty', { value: new Uint8Array(0), valid: true }],
  ])('node 1 reads a value that is %s, takes all of it, and writes', (_what, answer) => {
    const [world, call] = creatorDies((world) => openAt(world, 1, { attributes: small }))
    forgeAnswer(world, answer)
    world.cluster.deliver('3>1')
    settleUpTo(world, 'granted')
    expect([call(), internalLocks(world)]).toEqual([{}, ['3: 1 EX']])
    const later = openAt(world, 3)
    world.settle()
    expect([call().attributes, later().attributes]).toEqual([small, small])
  })

  test('a call that wants an existing one is refused at once, and the node frees its lock', () => {
    const [world, call] = creatorDies((world) => openAt(world, 1, { create: 'existing' }))
    world.cluster.deliver('3>1')
    expect(call().said).toBe(NOBODY)
    expect(world.cluster.underWay(1, 3)).toMatchObject([{ kind: 'unlock' }])
  })

  test('node 1 cannot get all of it: the calls are told why, and the node frees its lock', () => {
    const [world, calls] = creatorDies((world) => [openAt(world, 1), openAt(world, 1)])
    world.cluster.deliver('3>1')
    settleUpTo(world, 'granted')
    forgeAnswer(world, { kind: 'denied', why: 'tokens-used-up' })
    world.settle()
    for (const call of calls) expect(call().said).toMatch(/^this lockspace could not be opened: /)
    expect(internalLocks(world)).toEqual([])
  })
})

test('a node whose memory is short still opens a lockspace', () => {
  const world = masteredBy3(3)
  world.node(1).engine.onMemory(true)
  const call = openAt(world, 1)
  world.settle()
  expect(call().said).toBe('opened')
})

test('a master whose memory is short still lets another node open a lockspace', () => {
  const world = new World({ nodes: 2, limits: { locksMax: 32 } })
  openAt(world, 1)
  world.settle()
  const [here, there] = [world.session(1), world.session(2)]
  world.hold(here, 'a', 'PR', { owner: 'billing' })
  here.process.engine.onMemory(true)
  // This lock takes the master's last spare place.
  world.hold(there, 'a', 'PR')
  const call = openAt(world, 2)
  world.settle()
  expect(call().said).toBe('opened')
})

describe('a session ends while it waits', () => {
  test('a session that waits with it takes its place', () => {
    const world = masteredBy3(3)
    const first = world.session(1)
    open(world, first, { attributes: small })
    const other = openAt(world, 1)
    world.close(first)
    world.settle()
    expect(other().attributes).toEqual(defaultAttributes)
  })

  test.each([
    ['creating', []],
    ['joining', ['3: 3 PR']],
  ])('%s, and no other waits: the node frees the lock when it comes', (state, locks) => {
    const world = masteredBy3(3)
    if (state === 'joining') openAt(world, 3)
    const session = world.session(1)
    open(world, session)
    settleUpTo(world, 'granted')
    world.close(session)
    expect(world.cluster.underWay(1, 3)).toEqual([])
    world.settle()
    expect(internalLocks(world)).toEqual(locks)
  })
})

describe('careless calls and limits', () => {
  test.each([
    [{ space: '' }, 'a lockspace is named by 1 to 255 bytes, each as one character'],
    [{ space: 'x'.repeat(256) }, '1 to 255 bytes'],
    [{ space: '\u0100' }, 'each as one character'],
    [{ space: '\u{1f512}' }, 'each as one character'],
    [{ create: 'both' as 'new' }, 'both is no way to open a lockspace: create is new or existing'],
    [{ attributes: { valueBytes: 1025 } }, 'valueBytes is a whole number from 0 to 1024'],
  ])('%j is refused', (options, words) => {
    const world = new World()
    expect(openAt(world, 1, options)().said).toContain(words)
    expect(internalLocks(world)).toEqual([])
  })

  test('any bytes are a name, to the letter', () => {
    const world = new World()
    for (const space of ['a', 'a\u0000', '\u0000', '\u00ff'.repeat(255), 'A', 'constructor']) {
      expect(openAt(world, 1, { space, create: 'new' })().said).toBe('opened')
    }
  })

  test('a node has so many lockspaces, and one more when one is closed', () => {
    const world = new World()
    const [first, second] = [world.session(1), world.session(1)]
    open(world, first)
    for (let space = 1; space < 1_024; space += 1) {
      expect(open(world, first, { space: `s${space}` })().said).toBe('opened')
    }
    const words = 'the sessions of this node have 1024 lockspaces open, and that is the limit'
    expect(open(world, second, { space: 'more' })().said).toBe(words)
    expect(open(world, second, { space: 's1' })().said).toBe('opened')
    leave(world, first)
    expect(open(world, second, { space: 'more' })().said).toBe('opened')
  })

  test('so many calls wait for one lockspace, and no more', () => {
    const world = masteredBy3(3)
    const session = world.session(1)
    for (let count = 0; count < 4_096; count += 1) open(world, session)
    expect(session.answers.size).toBe(0)
    expect(open(world, session)().said).toBe(
      '4096 calls wait for this lockspace to be opened already: try again',
    )
    world.settle()
    expect(open(world, session)().said).toBe('opened')
  })
})
