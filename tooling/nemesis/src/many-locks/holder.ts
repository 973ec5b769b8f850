/** The program with many locks. It reports when it has them, and when asked, how many it has lost. */
import { once } from 'node:events'
import { connect, type Lock } from '@holdfast/client'
import { LOCKSPACE } from '../processes/access-file.ts'
import { lockerOf } from './shapes.ts'

const AT_ONCE = 1_000
/** So many unlocks all but certainly reach each link. */
const PROBES = 50

process.on('disconnect', () => process.exit())
const [{ addresses, count, options, terms, shape }] = await once(process, 'message')
const space = (await connect(addresses, options)).lockspace(LOCKSPACE)
const acquire = await lockerOf(space, shape, terms)
const locks: Lock[] = []
while (locks.length < count) {
  const length = Math.min(AT_ONCE, count - locks.length)
  const calls = Array.from({ length }, (_, at) => acquire(locks.length + at))
  locks.push(...(await Promise.all(calls)))
}
process.send?.('holding')

await once(process, 'message')
// An unlock is answered only when its session has resumed.
await Promise.allSettled(locks.splice(-PROBES).map((lock) => lock.unlock()))
process.send?.('resumed')

await once(process, 'message')
process.send?.(locks.filter(({ held }) => !held).length)
