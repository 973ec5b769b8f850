/** A worker process. It runs the seeds that it receives, with a planted bug when it was started with one. */
import { plantBug } from '../plants/plant-bug.ts'
import { findPlant } from '../plants/plants.ts'
import { replaceSystem } from '../programs/replace-system.ts'
import { showOptions } from './shown-options.ts'
import type { FromWorker, ToWorker } from './worker-messages.ts'

replaceSystem()
const plantName = process.argv[2]
if (plantName !== undefined) plantBug(findPlant(plantName))

// This import comes late, so that the planted bug is in place before its file is loaded.
const { runSeed } = await import('../run/run-seed.ts')

function send(message: FromWorker): void {
  process.send?.(message)
}

process.on('message', async ({ seed, forced }: ToWorker) => {
  const before = process.cpuUsage()
  const { options, counts, digest, failure } = await runSeed(seed, forced)
  const { user, system } = process.cpuUsage(before)
  const summary = failure && { checker: failure.checker, sentence: failure.sentence }
  const cpuMs = (user + system) / 1_000
  const world = failure === undefined ? [] : showOptions(options)
  send({ kind: 'played', seed, counts, digest, cpuMs, failure: summary, world })
})
send({ kind: 'ready' })
