/**
 * The price of `backUpFirst`, with which each lock survives the death of its node from its grant on. A lock of etcd does
 * so, too. This etcd has one member, so it sends no messages to others.
 */
import { connect, type Lockspace } from '@holdfast/client'
import getPort from 'get-port'
import { compare } from '../measure/compare.ts'
import type { Pair } from '../measure/lanes.ts'
import type { Finding, Row } from '../measure/row.ts'
import { openEtcdLocks, startEtcd } from '../peers/etcd.ts'
import { startSide } from '../sides/start-side.ts'
import { CLIENT_TOKEN } from '../sides/tokens.ts'
import { rate, thousands, unlocking } from './client.ts'

export const backedUpRows: readonly Row[] = [128, 1].map((inFlight) => ({
  name: `backed-up-${inFlight}`,
  what: `three nodes, \`backUpFirst\`, ${inFlight} in flight, pairs per second`,
  against: 'etcd, a key under a lease',
  measure: ({ forMs }) => measure(inFlight, forMs),
}))

async function measure(inFlight: number, forMs: number): Promise<Finding> {
  const ports = await Promise.all([1, 2, 3].map(() => getPort()))
  await using sides = new AsyncDisposableStack()
  const members = ports.map((port) => sides.use(startSide('member', port, ...ports)))
  const addresses = await Promise.all(members.map((member) => member.hear()))
  await using careful = await connect(addresses, { token: CLIENT_TOKEN, backUpFirst: true })
  await using usual = await connect(addresses, { token: CLIENT_TOKEN })
  await using server = await startEtcd()
  using etcd = await openEtcdLocks(server.port)
  await untilBackups(careful.lockspace('bench'))
  const ourRate = rate(backedUp(careful.lockspace('bench')), inFlight)
  const { ours, theirs, ratio } = await compare(ourRate, rate(etcd.pair, inFlight), forMs)
  const usualRate = rate(unlocking(usual.lockspace('bench')), inFlight)
  const slower = await compare(usualRate, ourRate, forMs / 2)
  const figures = `${thousands(ours)}/s, ${thousands(theirs)}/s`
  return {
    ratio,
    detail: `${figures}; without the option ${slower.ratio.toFixed(1)} times as many`,
  }
}

/** The second node may become a member later than the first. */
async function untilBackups(space: Lockspace): Promise<void> {
  await using lock = await space.acquire('first')
  while (!(await lock.backUp())) await new Promise((resolve) => setTimeout(resolve, 100))
}

/** A lock without a backup would be cheaper, so it ends the measurement. */
function backedUp(space: Lockspace): Pair {
  return async (lane) => {
    await using lock = await space.acquire(`lane/${lane}`)
    if (!(await lock.backUp())) throw new Error('a lock has got no backup')
  }
}
