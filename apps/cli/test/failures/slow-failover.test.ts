// @module-tag extended
/** The time limit of a shutdown reaches the node, which then waits for its programs. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { embed } from '@holdfast/node'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { startCommand } from '../support/running.ts'

const clientToken = 'a-token-for-the-clients'

async function embedded(file: string) {
  const options = { clientToken, listen: { port: 0 }, quickStart: true, leaveMs: 600_000 }
  const cluster = await embed({ store: sqlite(file), timing: 'wan', ...options })
  onTestFinished(() => cluster.embedded.close())
  await cluster.ready()
  return { address: cluster.embedded.address, stop: cluster.close }
}

async function daemon(file: string) {
  const { child, said, stdout, ended } = startCommand(
    ['node', '--store', `sqlite:${file}`, '--port', '0', '--shutdown-timeout-ms', '600000'],
    { HOLDFAST_CLIENT_TOKEN: clientToken },
  )
  onTestFinished(() => void child.kill('SIGKILL'))
  await said('is active')
  return { address: /listens at (\S+)/.exec(stdout())?.[1], stop: () => child.kill() && ended }
}

test.each(Object.entries({ embedded, daemon }))(
  '%s: a late failover keeps the lock',
  async (_, start) => {
    const file = join(await folderOfTest(), 'holdfast.db')
    const [staying, leaving] = [await embedded(file), await start(file)]
    let token = clientToken
    await using cluster = await connect([leaving.address, staying.address], { token: () => token })
    token = 'no-node-accepts-this-token'
    const lock = await cluster.lockspace('shop').acquire('order')
    const stopped = leaving.stop()
    // Longer than the default drain period of this timing, and a lease after it.
    await sleep(12_000)
    token = clientToken
    await stopped
    expect(lock.signal.reason).toBeUndefined()
    await lock.convert('PR')
  },
)
