// Removes old files. All machines start it at three, and one of them does the work.
//
//     node nightly-job.ts cache [RUN]      (a shared folder; the name of the run, by default the day)
import { readdirSync, rmSync, statSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, type Lock } from 'holdfast'
import { runOnce } from 'holdfast/recipes'

const { HOLDFAST_ADDRESS = 'localhost', WORK_MS = '0' } = process.env
// This names a local day, which may have 23 or 25 hours. For days in UTC, `everyMs` is enough.
const today = new Date().toLocaleDateString('sv', { timeZone: 'Europe/Berlin' })
const [folder = 'cache', tick = today] = process.argv.slice(2)
const weekMs = 7 * 24 * 3_600_000

const cluster = await connect(HOLDFAST_ADDRESS)
// With `takeOver` the other machines wait, and one of them goes on when this one dies.
const options = { tick, takeOver: true }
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
