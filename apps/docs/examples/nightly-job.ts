// Removes old files. All machines start it at three, and one of them does the work.
//
//     node nightly-job.ts cache 60      (a shared folder; by how many seconds the clocks may differ)
import { readdirSync, rmSync, statSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, type Lock } from 'holdfast'
import { runOnce } from 'holdfast/recipes'

const { HOLDFAST_ADDRESS = 'localhost', WORK_MS = '0' } = process.env
const [folder = 'cache', seconds = '60'] = process.argv.slice(2)
const weekMs = 7 * 24 * 3_600_000

const cluster = await connect(HOLDFAST_ADDRESS)
const options = {
  atLeastMs: 2 * Number(seconds) * 1_000,
  // The timer started this process. A slow `connect` then fails the call, instead of running the job again.
  dueAt: performance.timeOrigin,
  // The other machines wait, and one of them goes on when this one dies.
  takeOver: true,
}
const isMine = await runOnce(cluster.lockspace('jobs'), 'clean-up', options, cleanUp)
console.log(isMine ? 'this machine has cleaned up' : 'another machine has cleaned up')
await cluster.close()

async function cleanUp({ signal }: Lock): Promise<void> {
  for (const name of readdirSync(folder)) {
    const path = `${folder}/${name}`
    if (statSync(path).mtimeMs > Date.now() - weekMs) continue
    // Stands for work that takes longer.
    await delay(Number(WORK_MS), undefined, { signal })
    rmSync(path)
    console.log(`removed ${name}`)
  }
}
