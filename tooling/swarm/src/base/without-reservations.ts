import type { Packet } from '@holdfast/node/internal/machine'

/** Keeps the numbering of a link, and has no effect. */
const IGNORED = { kind: 'reservation-answer', ask: 2 ** 30, outcome: 'done' }

/** Returns a packet to or from a node that, like one of 0.2.0, neither announces nor enforces reservations. */
export function withoutReservations(packet: Packet): Packet {
  if (packet.link === undefined) return packet
  const messages = packet.link.messages.map((item) => {
    const { reserves: _, ...message } = item.message as { kind: string; reserves?: boolean }
    return { ...item, message: message.kind.startsWith('reservation-') ? IGNORED : message }
  })
  return { ...packet, link: { ...packet.link, messages } }
}
