import type { Packet } from '@holdfast/node/internal/machine'
import { hotMessages } from '@holdfast/node/internal/wire'
import type { Incarnation } from '@holdfast/primitives'
import { createPacketCodec } from '@holdfast/transport'
import { Violation } from '../checkers/checker.ts'

/** A packet as a value, or as the frames of the real codec. */
export type Carried =
  | { readonly kind: 'value'; readonly packet: Packet }
  | {
      readonly kind: 'frames'
      readonly to: Incarnation | undefined
      readonly frames: readonly Uint8Array[]
    }

/** How packets travel in this world. A value is shared and not copied, so no code may change it. */
export interface PacketPath {
  pack(packet: Packet): readonly Carried[]
  unpack(carried: Carried): readonly Packet[]
}

export interface PacketPathOptions {
  /** Sends packets through the real codec. */
  readonly codec: boolean
  /**
   * Sends each datagram and the link part separately, as any transport may, so that each can be lost
   * independently.
   */
  readonly split: boolean
}

export function createPacketPath(options: PacketPathOptions): PacketPath {
  if (!options.codec) {
    const carry = (packet: Packet): Carried => ({ kind: 'value', packet })
    return {
      pack: (packet) => (options.split ? split(packet).map(carry) : [carry(packet)]),
      unpack: (carried) => (carried.kind === 'value' ? [carried.packet] : []),
    }
  }
  const codec = createPacketCodec({ hot: hotMessages })
  return {
    pack({ to, ...packet }) {
      const { frames, oversized } = codec.encode(packet)
      if (oversized.length > 0) throw new Violation('codec', 'a message does not fit into a frame')
      return options.split
        ? frames.map((frame) => ({ kind: 'frames', to, frames: [frame] }))
        : [{ kind: 'frames', to, frames }]
    },
    unpack(carried) {
      if (carried.kind === 'value') return [carried.packet]
      return carried.frames.map((frame) => {
        const decoded = codec.decode(frame)
        if (!decoded.ok)
          throw new Violation('codec', `an honest frame was refused: ${decoded.reason}`)
        return carried.to === undefined ? decoded.value : { ...decoded.value, to: carried.to }
      })
    },
  }
}

function split({ datagrams, ...rest }: Packet): readonly Packet[] {
  const apart: Packet[] = datagrams.map((datagram) => ({ datagrams: [datagram] }))
  if (rest.link !== undefined) apart.push({ datagrams: [], ...rest })
  return apart
}
