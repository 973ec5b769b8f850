// @module-tag slow
/**
 * The work of the nodes for an uncontended pair at its master: the calls of Holdfast's functions and of its libraries.
 * Those within Node.js depend on its release, and are left out. `SHOW_CALLS=1` prints the count by function.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { directoryNode, keyOf } from '@holdfast/lock-engine/internal'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from './folder.ts'

const CALLS_MAX = 600
const PAIRS = 5
const ROUNDS = { min: 4, max: 40 }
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
  /** Pings and timers only add calls, so the lowest round counts. */
  const callsOf = async (pair: () => Promise<void>): Promise<number> => {
    const rounds = []
    await takeCalls()
    const isOpen = () => rounds.every(({ sum }) => sum >= CALLS_MAX * PAIRS)
    while (rounds.length < (isOpen() ? ROUNDS.max : ROUNDS.min)) {
      for (let done = 0; done < PAIRS; done += 1) await pair()
      const calls = (await takeCalls()).filter(([name]) => !/^node:|counted-nodes/.test(name))
      rounds.push({ calls, sum: calls.reduce((sum, [, count]) => sum + count, 0) })
    }
    const [{ calls, sum }] = rounds.sort((a, b) => a.sum - b.sum)
    const lines = calls.filter(([, n]) => n >= PAIRS).map(([name, n]) => `${n / PAIRS} ${name}`)
    if (process.env.SHOW_CALLS) console.log([...lines, `${sum / PAIRS} in all`].join('\n'))
    return sum / PAIRS
  }
  return { address, callsOf }
}

test.for([
  ['a token', async () => ({ clientToken: token })],
  ['an access file', withAccessFile],
] as const)(`with %s, a pair makes at most ${CALLS_MAX} function calls`, async ([, optionsOf]) => {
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
  }
})
