/** A worker process. It runs the worlds that it receives, with a planted bug when it was started with one. */
import { plantBug } from '../plants/plant-bug.ts'
import { findPlant } from '../plants/plants.ts'
import { replaceSystem } from '../programs/replace-system.ts'
import type { WorldSpec } from '../run/world-spec.ts'
import type { FromWorker } from './worker-messages.ts'

replaceSystem()
const plantName = process.argv[2]
if (plantName !== undefined) plantBug(findPlant(plantName))

// This import comes late, so that the planted bug is in place before its file is loaded.
const { runSeed } = await import('../run/run-seed.ts')

function send(message: FromWorker): void {
  process.send?.(message)
}

process.on('message', async (spec: WorldSpec) => {
  const before = process.cpuUsage()
  const { counts, digest, failures } = await runSeed(spec)
  const { user, system } = process.cpuUsage(before)
  send({ kind: 'played', spec, counts, digest, cpuMs: (user + system) / 1_000, failures })
})
send({ kind: 'ready' })
