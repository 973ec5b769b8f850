/** Gives a new incarnation its identity and its transport. */
import { randomBytes } from 'node:crypto'
import type { PeerIdentity, Transport } from '@holdfast/transport'
import type { RecordStore } from '../host/record-store.ts'
import { markAlive, restartFileTime } from '../host/restart-file.ts'
import { bootstrapDelayMs } from './bootstrap-delay.ts'
import { EarlyChannels } from './early-channels.ts'
import { hostLimits } from './host-limits.ts'
import { RunningIncarnation } from './incarnation.ts'
import { StoreTransport } from './store-mode.ts'
import {
  defaultTransport,
  givenTransport,
  type IncarnationOptions,
  listen,
  publishToken,
} from './transport-setup.ts'

/** Starts an incarnation. Rejects with `NodeError`: `listen-failed`, `store-unusable`. */
export async function startIncarnation(
  options: IncarnationOptions,
  store: RecordStore,
): Promise<RunningIncarnation> {
  const incarnation = randomBytes(8).toString('hex')
  const cluster = options.cluster ?? 'holdfast'
  const identity: PeerIdentity = { cluster, node: options.name, incarnation, role: 'peer' }
  const transport = await transportOf(options, identity)
  const limits = hostLimits(options)
  const early = new EarlyChannels(limits.channelsMax)
  transport.onChannel((channel) => early.add(channel))
  const listened = await listen(transport)
  try {
    const hasPeerAddress = transport instanceof StoreTransport
    const address = hasPeerAddress ? listened : (options.advertise ?? listened)
    const withdrawToken = await publishToken(options, listened, incarnation)
    // Before this incarnation marks the port itself.
    const listenMs = await bootstrapDelayMs(options)
    const hasOwnPort = options.store === undefined && options.listen?.port !== 0
    const stopMarking = hasOwnPort ? await markAlive(listened) : undefined
    let wasDialed = false
    const start = new RunningIncarnation({
      options: { ...options, limits },
      store,
      transport,
      incarnation,
      address,
      peerAddress: hasPeerAddress ? transport.peerAddress : address,
      listened,
      markedAt: await restartFileTime(listened),
      async withdraw({ why }) {
        await Promise.all([withdrawToken(), stopMarking?.(wasDialed && why !== 'left')])
      },
      listenMs,
    })
    start.run()
    early.passTo((channel) => {
      wasDialed = true
      start.accept(channel)
    })
    options.onEvent?.({ kind: 'started', address, incarnation })
    return start
  } catch (error) {
    await transport.close()
    throw error
  }
}

async function transportOf(
  options: IncarnationOptions,
  identity: PeerIdentity,
): Promise<Transport> {
  const { register, transport } = options
  if (transport !== undefined) return await givenTransport(transport, options, identity)
  return register === undefined
    ? defaultTransport(options, identity)
    : new StoreTransport(options, register, identity)
}
