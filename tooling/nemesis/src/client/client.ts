/** The workload client. It uses locks as real programs do, and records what it observes in the history. */
import { createRandom } from '@holdfast/primitives'
import { now } from '../history/event.ts'
import { openHistoryWriter } from '../history/history-writer.ts'
import { stepWallClock } from '../processes/wall-clock.ts'
import { connectStore } from '../store/store-client.ts'
import type { ClientCommand, ClientSettings } from './client-process.ts'
import { connectBy, isOnLoopback } from './connection-settings.ts'
import { HeldLockRecorder } from './held-lock-recorder.ts'
import { Sessions } from './sessions.ts'
import { use } from './use.ts'
import { names, tasks } from './workload.ts'

async function main(settings: ClientSettings): Promise<void> {
  const { name: client, home, isDeaf } = settings
  const writeEvent = openHistoryWriter(settings.history)
  const hasLoopback = await isOnLoopback(settings)
  writeEvent({ kind: 'started', at: now(), client, isLocal: home !== undefined, hasLoopback })
  const sessions = new Sessions(settings, await connectBy(settings))
  const over = new AbortController()
  const context = {
    client,
    home,
    writeEvent,
    store: connectStore(settings.store),
    over: over.signal,
  }
  const recorder = new HeldLockRecorder(context, isDeaf)
  process.on('message', (command: ClientCommand) => {
    if (command === 'rest') over.abort()
    else if (command === 'go-home') void sessions.returnTo(home).then(() => process.send?.('done'))
    else {
      stepWallClock(command.stepMs)
      process.send?.(Date.now())
    }
  })
  let calls = 0
  const work = tasks.map(async (task, index) => {
    const random = createRandom(`${settings.seed}/${client}/${index}`)
    while (!over.signal.aborted) {
      calls += 1
      const own = { recorder, call: calls, random, task, name: random.pick(names[task]) }
      await sessions.lend((cluster) => use({ ...context, ...own, cluster }))
    }
  })
  await Promise.all(work)
  process.exit(0)
}

const { NEMESIS_CLIENT: settings } = process.env
if (settings !== undefined) await main(JSON.parse(settings) as ClientSettings)
