import { createSocket, type Socket } from 'node:dgram'
import type { Random } from '@holdfast/primitives/internal'

/** The port of a host at the switch, 1 to 254. The address of the host ends with the same number. */
export type Port = number

/**
 * Each host has an address in two nets, 10.77.0.0/24 and 10.78.0.0/24. Nodes dial each other in the first, and
 * clients dial nodes in the second. So the switch can tell a node from a client on the same host.
 */
export const NETS = { peers: 77, clients: 78 } as const
export type Net = keyof typeof NETS

/** Loss or delay applied to the frames between some hosts. */
export interface Impairment {
  readonly isHit: (from: Port, to: Port) => boolean
  /** Only the frames of this net are hit. Default: all frames. */
  readonly net?: Net
  /** The percentage of frames that are lost. Default 0. */
  readonly lossPercent?: number
  /** The delay of the other frames, ms. Default 0. */
  readonly delayMs?: number
}

/** An impairment in effect until `end` is called, with its frame counters. */
export interface ActiveImpairment {
  readonly lost: number
  readonly late: number
  /** Frames between these hosts that arrived in time. */
  readonly passed: number
  end(): void
}

/**
 * The network of a run: a userspace switch in this process. Each host's VXLAN interface sends every frame
 * here as one datagram, so impairments need no other kernel feature.
 */
export interface Switch {
  begin(impairment: Impairment): ActiveImpairment
}

/** The standard port of VXLAN. */
const UDP_PORT = 4789
/** An 8-byte VXLAN header precedes the frame. Bytes 4 to 6 are the network identifier (VNI). */
const NETWORK_AT = 4
const TARGET_AT = 8
const TYPE_AT = TARGET_AT + 12
/** Where the sender's IP address begins, by the type of the frame: IPv4 or ARP. */
const SENDER_AT: ReadonlyMap<number, number> = new Map([
  [0x08_00, TARGET_AT + 26],
  [0x08_06, TARGET_AT + 28],
])

interface ImpairmentState {
  readonly impairment: Impairment
  readonly counts: { lost: number; late: number; passed: number }
}

export async function openSwitch(
  addresses: { readonly own: string; readonly cables: string },
  random: Random,
): Promise<Switch> {
  const socket = createSocket('udp4')
  await new Promise<void>((resolve, reject) => {
    socket.once('error', reject)
    socket.bind(UDP_PORT, addresses.own, resolve)
  })
  socket.setRecvBufferSize(4 * 1_024 * 1_024)
  const impairments = new Set<ImpairmentState>()
  const ports = new Set<Port>()
  socket.on('message', (datagram) => {
    const from = datagram.readUIntBE(NETWORK_AT, 3)
    ports.add(from)
    const net = netOf(datagram)
    for (const to of targetsOf(datagram, ports)) {
      if (to === from) continue
      const lateMs = applyImpairments(impairments, { from, to, net }, random)
      if (lateMs === undefined) continue
      const copy = Buffer.from(datagram)
      copy.writeUIntBE(to, NETWORK_AT, 3)
      forward(socket, { copy, to: addresses.cables, lateMs })
    }
  })
  return {
    begin(impairment) {
      const active = { impairment, counts: { lost: 0, late: 0, passed: 0 } }
      impairments.add(active)
      return Object.assign(active.counts, { end: () => void impairments.delete(active) })
    },
  }
}

/**
 * Finds the receivers of a frame: the host with the target's address, or for a broadcast all hosts that have
 * sent something.
 */
function targetsOf(datagram: Buffer, ports: ReadonlySet<Port>): Iterable<Port> {
  const isForMany = ((datagram[TARGET_AT] ?? 0) & 1) === 1
  return isForMany ? ports : [datagram[TARGET_AT + 5] ?? 0]
}

/** The second octet of the sender's IP address, if the frame has one. */
function netOf(datagram: Buffer): number | undefined {
  const at = SENDER_AT.get(datagram.readUInt16BE(TYPE_AT))
  return at === undefined ? undefined : datagram[at + 1]
}

/** Returns the delay of the frame in ms, or `undefined` when the frame is lost. */
function applyImpairments(
  impairments: ReadonlySet<ImpairmentState>,
  path: { readonly from: Port; readonly to: Port; readonly net: number | undefined },
  random: Random,
): number | undefined {
  let lateMs = 0
  for (const { impairment, counts } of impairments) {
    if (impairment.net !== undefined && NETS[impairment.net] !== path.net) continue
    if (!impairment.isHit(path.from, path.to)) continue
    const { lossPercent = 0, delayMs = 0 } = impairment
    if (random.chance(lossPercent, 100)) {
      counts.lost += 1
      return undefined
    }
    if (delayMs > 0) counts.late += 1
    else counts.passed += 1
    lateMs += delayMs
  }
  return lateMs
}

interface Delivery {
  readonly copy: Buffer
  readonly to: string
  readonly lateMs: number
}

function forward(socket: Socket, { copy, to, lateMs }: Delivery): void {
  // A frame that cannot be sent is lost, as on any network.
  const send = (): void => socket.send(copy, UDP_PORT, to, () => undefined)
  if (lateMs === 0) send()
  else setTimeout(send, lateMs)
}
