/** The parser gets random streams, cut at random, and must agree with one that sees each stream whole. */
import { createRandom } from '@holdfast/primitives'
import { expect, it } from 'vitest'
import { FrameReader, framed } from '../src/frames.ts'

const frameBytesMax = 300

function readWhole(stream: Buffer): unknown[] {
  const found = []
  for (let at = 0; at + 4 <= stream.length;) {
    const length = stream.readUInt32BE(at)
    if (length === 0 || length > frameBytesMax) return [...found, length]
    if (at + 4 + length > stream.length) break
    found.push(stream.toString('hex', at + 4, at + 4 + length))
    at += 4 + length
  }
  return found
}

function drawStream({ below, pick }): Buffer {
  const frames = Array.from({ length: below(8) }, () => {
    const length = pick([1, 2, 1 + below(20), 255, 256, frameBytesMax - 1 + below(3)])
    return framed(Uint8Array.from({ length }, () => pick([0, 0, 1, 255, below(256)])))
  })
  const stream = Buffer.concat(frames)
  for (let left = below(3); left > 0; left -= 1)
    stream[below(1 + pick([8, stream.length]))] = pick([0, 128, below(256)])
  return stream.subarray(0, stream.length - pick([0, below(6)]))
}

it('finds the same frames and faults, however a stream is cut and damaged', () => {
  const seen = { frames: 0, faults: 0 }
  for (let seed = 0; seed < 3_000; seed += 1) {
    const random = createRandom(seed)
    const stream = drawStream(random)
    const found = []
    const reader = new FrameReader()
    reader.consumer = {
      frameBytesMax,
      onFrame: (frame) => found.push(frame),
      onBadLength: (length) => found.push(length),
    }
    for (let at = 0, count = 0; at < stream.length; at += count) {
      count = random.below(random.pick([3, 8, 700]))
      reader.read(stream.subarray(at, at + count))
    }
    // The frames are read only now, so a frame that the parser has changed later shows.
    const told = found.map((one) =>
      typeof one === 'number' ? one : Buffer.from(one).toString('hex'),
    )
    expect(told, `seed ${seed}`).toEqual(readWhole(stream))
    for (const one of told) seen[typeof one === 'number' ? 'faults' : 'frames'] += 1
  }
  expect(Math.min(seen.frames, seen.faults)).toBeGreaterThan(500)
})
