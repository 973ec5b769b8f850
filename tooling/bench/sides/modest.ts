/**
 * A light client that holds one lock, and periodically takes another. On the next message it reports whether
 * it kept the first, and its longest wait for the second. Argument: the address.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { receive, report } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const cluster = await connect(process.argv[2] ?? '', { token: CLIENT_TOKEN })
const space = cluster.lockspace('modest')
const kept = await space.acquire('kept')
report('held')
const asked = receive()
let waitedMs = 0
while ((await Promise.race([asked, delay(10)])) === undefined && kept.held) {
  const from = performance.now()
  // A lost session shows in `kept`.
  await space.request('mine', () => undefined).catch(() => undefined)
  waitedMs = Math.max(waitedMs, performance.now() - from)
}
report(JSON.stringify({ isKept: kept.held, waitedMs }))
