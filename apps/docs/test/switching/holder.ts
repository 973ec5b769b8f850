/**
 * Takes one kind of lock, says `held`, and never unlocks: `node holder.ts KIND PLACE THEN`.
 *
 * THEN is `blocks` its event loop, `serves` on like a service, or `ends` its script.
 */
import { writeSync } from 'node:fs'

const [kind = '', place = '', then] = process.argv.slice(2)

const ours = () => import('../../examples/switching/any-lock.ts')
/** Each kind loads only its own library. */
const kinds: Record<string, () => Promise<unknown>> = {
  holdfast: async () => (await (await ours()).setUp(place)).orders.acquire('plain'),
  async mayBlockMs() {
    const { connect } = await import('holdfast')
    const cluster = await connect(place, { mayBlockMs: 1_000 })
    return await cluster.lockspace('orders').acquire('bounded')
  },
  async redlock() {
    const { setUp } = await import('../../examples/switching/redlock.ts')
    return await setUp(place).acquire(['order/42'], 600_000)
  },
  async lockfile() {
    const { default: lockfile } = await import('proper-lockfile')
    return await lockfile.lock(place)
  },
  async advisory() {
    const { Client } = await import('pg')
    const client = new Client(place)
    await client.connect()
    return await client.query('select pg_advisory_lock(42)')
  },
}

await kinds[kind]?.()
writeSync(1, 'held\n')
if (then === 'blocks') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600_000)
if (then === 'serves') process.stdin.resume()
