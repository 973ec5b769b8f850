/** A caller in the same process may change the objects in its calls and events. The engine does not see that. */
import { beforeEach, expect, test } from 'vitest'
import { bytesOf, type Held, lastOutcome, type Session, World } from './harness/world.ts'

let world: World
let session: Session

beforeEach(() => {
  world = new World({ checksEachStep: true })
  session = world.session(1)
  world.request(session, 'r', 'NL')
})

function expectFreeWithout(lock: Held): void {
  world.unlock(lock)
  expect(lastOutcome(world.request(session, 'r', 'EX', { noQueue: true }))).toBe('granted')
}

function expectValueX(): void {
  const reader = world.request(session, 'r', 'PR', { useValue: true })
  expect(reader.completions[0]?.value).toMatchObject({ bytes: bytesOf('x'), valid: true })
}

test('a range of a request that its caller changes does not stay locked', () => {
  const range = { start: 0n, end: 9n }
  const lock = world.request(session, 'r', 'EX', { range })
  range.start = 5n
  expectFreeWithout(lock)
})

test('a range of a conversion that its caller changes does not stay locked', () => {
  const range = { start: 0n, end: 9n }
  const lock = world.request(session, 'r', 'EX')
  world.convert(lock, 'PW', { range })
  range.end = 5n
  expectFreeWithout(lock)
})

test('a range that a caller was told and changes does not stay locked', () => {
  const lock = world.request(session, 'r', 'EX', { range: { start: 0n, end: 9n } })
  Object.assign(lock.completions[0]?.range ?? {}, { start: 5n })
  expectFreeWithout(lock)
})

/** `Buffer` too: a `slice` of one shares its bytes. */
test.each([
  ['array', Uint8Array.of(120)],
  ['buffer', Buffer.of(120)],
])('an %s that its caller writes into does not change the value block', (_what, value) => {
  const lock = world.request(session, 'r', 'EX', { useValue: true })
  world.convert(lock, 'NL', { useValue: true, value })
  value[0] = 121
  expectValueX()
})

test('bytes of an unlock that their caller writes into do not change the value block', () => {
  const value = Uint8Array.of(120)
  world.unlock(world.request(session, 'r', 'EX'), { value })
  value[0] = 121
  expectValueX()
})

test('a reader that writes into what it was told does not change the value block', () => {
  const writer = world.request(session, 'r', 'EX', { useValue: true })
  world.convert(writer, 'PR', { useValue: true, value: bytesOf('x') })
  const reader = world.request(session, 'r', 'PR', { useValue: true })
  for (const lock of [writer, reader]) lock.completions.at(-1)?.value?.bytes.fill(121)
  expectValueX()
})
