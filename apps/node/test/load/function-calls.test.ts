// @module-tag slow
/**
 * The work of the nodes for an uncontended pair at its master: the calls of Holdfast's functions and of its libraries.
 * It is the mean over all that three nodes do meanwhile, with their heartbeats and pongs.
 * Calls within Node.js depend on its release, and are left out. `SHOW_CALLS=1` prints the count by function.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { directoryNode, keyOf } from '@holdfast/lock-engine/internal'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'

const CALLS_MAX = 450
/** The nodes see 2,000 pairs a second, for one interval of heartbeats. */
const PAIR_MS = 0.5
const PAIRS = 1_000
const PAIRS_A_STEP = 4
/** With fewer pairs a second, each has a larger share of the heartbeats. */
const SPARSE = { pauseMs: 6, callsMax: 600 }
const token = 'a-token-for-the-clients'
const members = [1, 2, 3].map((id) => ({ id, weight: 1 }))

let last = 0
function newNameOfFirstNode(): string {
  do last += 1
  while (directoryNode(keyOf({ space: 's', name: `${last}` }), members) !== 1)
  return `${last}`
}

async function withAccessFile() {
  const accessFile = join(await folderOfTest(), 'access.json')
  const users = [{ name: 'shop', tokens: [token], lock: ['s*'], quota: { locks: 2_000 } }]
  await writeFile(accessFile, JSON.stringify({ users }), { mode: 0o600 })
  return { accessFile, clientToken: 'a-token-for-the-operators' }
}

async function startNodes(options: object) {
  const all = JSON.stringify({ peerToken: 'a-token-for-the-nodes', ...options })
  // Optimized code would not count the calls that it has inlined.
  const execArgv = [
    '--conditions=@holdfast/source',
    '--max-optimized-bytecode-size=0',
    '--no-maglev',
  ]
  const child = fork(join(import.meta.dirname, 'counted-nodes.ts'), [all], { execArgv })
  onTestFinished(() => void child.kill())
  const [address] = await once(child, 'message')
  const takeCalls = async (): Promise<[string, number][]> => {
    child.send('count')
    return (await once(child, 'message'))[0]
  }
  const callsOf = async (pair: () => Promise<void>, pauseMs = 0): Promise<number> => {
    await takeCalls()
    for (let done = 0; done < PAIRS; done += 1) {
      if (pauseMs > 0) child.send(pauseMs)
      else if (done % PAIRS_A_STEP === 0) child.send(PAIRS_A_STEP * PAIR_MS)
      await pair()
    }
    const all = (await takeCalls()).filter(([name]) => !name.includes('counted-nodes'))
    const own = all.filter(([name]) => !name.startsWith('node:'))
    const mean = (calls: typeof all) => calls.reduce((sum, [, n]) => sum + n, 0) / PAIRS
    const lines = own.filter(([, n]) => n >= PAIRS).map(([name, n]) => `${n / PAIRS} ${name}`)
    const sums = `${mean(own)} in all, and ${mean(all)} with Node.js`
    if (process.env.SHOW_CALLS) console.log([...lines, sums].join('\n'))
    return mean(own)
  }
  return { address, callsOf, child }
}

test.for([
  ['a token', async () => ({ clientToken: token })],
  ['an access file', withAccessFile],
] as const)(
  `with %s, a pair makes at most ${CALLS_MAX} function calls`,
  { tags: 'extended' },
  async ([, optionsOf]) => {
    const { address, callsOf } = await startNodes(await optionsOf())
    for (const scheme of ['tcp', 'ws']) {
      await using cluster = await connect(address.replace(/^\w+/, scheme), { token, follow: false })
      const space = cluster.lockspace('s')
      const pair = async (name: string): Promise<void> => {
        await (await space.acquire(name, { timeoutMs: 60_000 })).unlock()
      }
      const reused = newNameOfFirstNode()
      expect.soft(await callsOf(() => pair(reused)), `${scheme}, reused`).toBeLessThan(CALLS_MAX)
      // Beyond so many idle names, each pair also retires its name.
      await Promise.all(Array.from({ length: 1_100 }, () => pair(newNameOfFirstNode())))
      const calls = await callsOf(() => pair(newNameOfFirstNode()))
      expect.soft(calls, `${scheme}, new`).toBeLessThan(CALLS_MAX)
      // These clocks outrun the nodes' timers, so the count depends on the machine.
      const sparse = await callsOf(() => pair(newNameOfFirstNode()), SPARSE.pauseMs)
      expect.soft(sparse, `${scheme}, sparse`).toBeLessThan(SPARSE.callsMax)
    }
  },
)

test('the short path grants nothing on a lease that ended during a suspend', async () => {
  const { address, child } = await startNodes({ clientToken: token })
  await using cluster = await connect(address, { token, reconnect: false })
  const space = cluster.lockspace('s')
  await space.acquire(newNameOfFirstNode())
  child.send('suspend')
  await once(child, 'message')
  await expect(space.acquire(newNameOfFirstNode())).rejects.toThrow()
})
