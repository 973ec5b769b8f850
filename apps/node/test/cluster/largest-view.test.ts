import { parseMessage, TIMING_DEFAULT, type View } from '@holdfast/membership'
import { createPacketCodec, TRANSPORT_LIMITS } from '@holdfast/transport'
import { expect, it } from 'vitest'

/** A name as long as names may be. */
function nameOf(index: number): string {
  return `n${index}`.padEnd(64, 'x')
}

function listOf<Item>(length: number, item: (index: number) => Item): readonly Item[] {
  return Array.from({ length }, (_, index) => item(index))
}

/** The longest character of three bytes, which counts as one unit of a text. */
const WIDE = '\uffee'
const incarnation = 'f'.repeat(16)
const seat = { storageId: 'f'.repeat(64), address: WIDE.repeat(256), votes: 1000 }

/** As much of everything as a view may have. */
const largest: View = {
  clusterId: 'f'.repeat(64),
  founded: 2 ** 34,
  epoch: 2 ** 48,
  lastActive: 2 ** 48 - 2,
  members: listOf(128, (index) => {
    const member = { node: nameOf(index), id: 2 ** 50 + index, incarnation, joined: 2 ** 48 }
    return { ...member, ...seat, weight: 10, leaving: false, speaks: 1000 }
  }),
  voters: listOf(32, (index) => ({ node: nameOf(index), ...seat })),
  protocol: 1000,
  timing: TIMING_DEFAULT,
  ghosts: listOf(512 + 128, (index) => ({ node: nameOf(index), incarnation })),
  names: listOf(512, (index) => ({ node: nameOf(index), id: 2 ** 50 + index })),
  lastId: 2 ** 51,
  notes: listOf(128, () => ({ epoch: 2 ** 48, text: WIDE.repeat(128) })),
  replaces: listOf(16, () => 'f'.repeat(64)),
  reason: WIDE.repeat(256),
}

it('the largest view fits into a frame, also beside all the support that a voter has given', () => {
  const ballot = { round: 2 ** 48, node: nameOf(0) }
  const members = listOf(1024, (index) => ({ node: nameOf(index), incarnation, ms: 2999.5 }))
  const message = {
    kind: 'promise',
    cluster: 'c'.repeat(64),
    clusterId: largest.clusterId,
    epoch: 2 ** 48 - 1,
    address: seat.address,
    storageId: seat.storageId,
    ballot,
    accepted: { ballot, view: largest },
    outstanding: { everyoneMs: 3000, members },
    introduction: { role: 'member', votes: 1, weight: 1, speaks: 1000 },
  }
  expect(parseMessage(message)).toBeDefined()
  const codec = createPacketCodec({ limits: TRANSPORT_LIMITS })
  const { frames, oversized } = codec.encode({ datagrams: [message, { kind: 'small' }] })
  expect(oversized).toEqual([])
  expect(frames.length).toBe(2)
  const packets = frames.map((frame) => codec.decode(frame))
  expect(packets[0]).toEqual({ ok: true, value: { datagrams: [message] } })
})
