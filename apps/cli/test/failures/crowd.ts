/** Many clients on one event loop, which take turns at one name. It prints its grants, and each error. */
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'

const [count, forMs, ...addresses] = process.argv.slice(2)
const token = process.env['HOLDFAST_CLIENT_TOKEN']
const clusters = await Promise.all(
  Array.from({ length: Number(count) }, () => connect(addresses, { token, patienceMs: 300_000 })),
)
const result = { grants: 0, errors: [] }
const endsAt = performance.now() + Number(forMs)

async function takeTurns(cluster): Promise<void> {
  while (performance.now() < endsAt) {
    const turn = cluster.lockspace('crowd').request('one', () => delay(1))
    await turn.then(
      () => (result.grants += 1),
      ({ message }) => result.errors.push(message),
    )
  }
}

await Promise.all(clusters.map(takeTurns))
await Promise.all(clusters.map((cluster) => cluster.close()))
console.log(JSON.stringify(result))
