import { createRandom } from '@holdfast/primitives'
import { createPacketCodec } from '@holdfast/transport'
import { ByteWriter, createCodec } from '@holdfast/transport/internal'
import { decode as decodeByLibrary } from '@msgpack/msgpack'
import { describe, expect, it } from 'vitest'
import { HOSTILE_FRAMES } from './builders.ts'
import { HOSTILE_PACKETS, isNote, type Note, notes } from './packets.ts'

const FRAME_MS_MAX = 5
const RUNS_MAX = 400
/** `pnpm test:extended sweep` plays the random tests in full, and measures. The test command plays a tenth. */
const isSweep = process.env['MODE'] === 'on-demand'
const partOf = (full: number): number => (isSweep ? full : full / 10)

/** The value as the datagram of a packet. */
function inPacket(value: Uint8Array): Uint8Array {
  const writer = new ByteWriter()
  writer.begin()
  writer.byte(0)
  writer.byte(1)
  writer.bytes(value)
  return writer.end()
}

/**
 * Milliseconds of the quickest of many runs. That is what the frame costs, without other
 * work of the machine.
 */
function quickestMs(decode: () => void): number {
  let bestMs = Number.POSITIVE_INFINITY
  for (let run = 0; run < RUNS_MAX && bestMs > FRAME_MS_MAX; run += 1) {
    const start = performance.now()
    decode()
    bestMs = Math.min(bestMs, performance.now() - start)
  }
  return bestMs
}

describe('a hostile frame', () => {
  for (const { name, refused, build } of HOSTILE_FRAMES) {
    it(`is refused: ${name}`, () => {
      expect(createCodec().decode(build())).toEqual({ ok: false, reason: refused })
      expect(createPacketCodec().decode(inPacket(build()))).toEqual({ ok: false, reason: refused })
    })
  }

  it('leaves nothing behind for the next frame', () => {
    const codec = createCodec()
    const value = { kind: 'request', list: [1, 2, { deep: true }] }
    const frame = codec.encode(value)
    for (const { build } of HOSTILE_FRAMES) {
      codec.decode(build())
      expect(codec.decode(frame)).toEqual({ ok: true, value })
    }
  })

  it('never throws, and what passes means what the library says', () => {
    const codec = createCodec()
    const random = createRandom('mutated frames')
    const seedFrame = codec.encode([
      { kind: 'request', name: 'order/42', mode: 5, token: 7n, bytes: new Uint8Array([1, 2, 3]) },
      [1, 300, 70_000, -5, 2 ** 40, 'text', true, null, [], {}],
    ])
    let passed = 0
    for (let run = 0; run < partOf(20_000); run += 1) {
      const frame = new Uint8Array(seedFrame)
      for (let n = 1 + random.below(3); n > 0; n -= 1) {
        frame[random.below(frame.length)] = random.below(256)
      }
      const decoded = codec.decode(frame)
      if (!decoded.ok) continue
      passed += 1
      expect(decoded.value).toEqual(decodeByLibrary(frame, { useBigInt64: true }))
    }
    expect(passed).toBeGreaterThan(partOf(500))
  })
})

describe('a hostile packet', () => {
  const codec = createPacketCodec({ hot: notes })
  const note: Note = {
    kind: 'note',
    number: 300,
    colour: 'blue',
    isOld: true,
    token: 77n,
    ageMs: 0.5,
    text: 'r\u00e9sum\u00e9',
  }
  const packet = {
    datagrams: [{ kind: 'beat' }],
    to: '0123456789abcdef',
    link: {
      ack: 4,
      first: 1_000_000,
      messages: [note, { ...note, more: [1] }, { ...note, number: 1 }].map((message) => {
        return { epoch: 200, message }
      }),
    },
  }
  const [honest = new Uint8Array()] = codec.encode(packet).frames

  for (const { name, refused, build } of HOSTILE_PACKETS) {
    it(`is refused: ${name}`, () => {
      const frame = build()
      // Also before it has decoded anything else.
      const fresh = createPacketCodec({ hot: notes })
      expect(fresh.decode(frame)).toEqual({ ok: false, reason: refused })
      expect(codec.decode(frame)).toEqual({ ok: false, reason: refused })

      expect(codec.decode(honest)).toEqual({ ok: true, value: packet })
    })
  }

  it('is refused wherever it is cut, except between two messages', () => {
    const lengths = Array.from({ length: honest.length }, (_, length) => length)
    const whole = lengths.filter((length) => codec.decode(honest.subarray(0, length)).ok)
    expect(whole.length).toBe(1 + 1 + 2)
  })

  it('never makes a message that the check refuses, however an honest one is changed', () => {
    const picky = createPacketCodec({ hot: notes, isMessage: isNote })
    const random = createRandom('mutated packets')
    let passed = 0
    for (let run = 0; run < partOf(100_000); run += 1) {
      const frame = new Uint8Array(honest)
      for (let n = 1 + random.below(3); n > 0; n -= 1) {
        frame[random.below(frame.length)] = random.below(256)
      }
      const decoded = picky.decode(frame)
      if (!decoded.ok) continue
      passed += 1
      const { link } = decoded.value
      if (link?.messages.every(({ message }) => isNote(message)) === false) {
        expect.fail(`${frame} came through`)
      }
    }
    expect(passed).toBeGreaterThan(partOf(5_000))
  })

  it('never throws on noise', () => {
    const random = createRandom('noise')
    for (let run = 0; run < partOf(50_000); run += 1) {
      const frame = Uint8Array.from({ length: random.below(60) }, () => random.below(256))
      if (!('ok' in codec.decode(frame))) expect.fail(`${frame}`)
    }
  })
})

it.each([
  ['frame', createCodec(), HOSTILE_FRAMES],
  ['packet', createPacketCodec({ hot: notes }), HOSTILE_PACKETS],
])('a hostile %s costs at most 5 ms', { tags: 'extended' }, (_, codec, all) => {
  for (const { name, build } of all) {
    const frame = build()
    const ms = quickestMs(() => codec.decode(frame))
    expect(ms, name).toBeLessThanOrEqual(FRAME_MS_MAX)
  }
})
