// For Next.js, which imports this module during the build, and twice in the server.
import { runOnce } from '@holdfast/client/recipes'
import { embed } from '@holdfast/node'
import { sqlite } from '@holdfast/store-sqlite'

const store = () => sqlite('nightly.db')
const cluster = await embed({
  store,
  lazy: true,
  reuse: 'shop',
  listen: { port: 0 },
  quickStart: true,
})

/** Stops the only node afterwards, so that the marker must outlast it. */
export async function runNightly() {
  const options = { atLeastMs: 600_000 }
  const hasRun = await runOnce(cluster.lockspace('jobs'), 'nightly', () => undefined, options)
  await cluster.close()
  return String(hasRun)
}
