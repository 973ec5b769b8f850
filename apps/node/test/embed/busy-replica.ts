/** A replica on the SQLite file of its argument. It runs each function that it is sent by name, and sends the result. */
import { existsSync, writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { sqlite } from '@holdfast/store-sqlite'
import { embed } from '../../src/index.ts'

const [file, name] = process.argv.slice(2)
const cluster = await embed({
  store: sqlite(file),
  name,
  listen: { port: 0 },
  quickStart: true,
  connect: { name },
})
const space = cluster.lockspace('shop')
const names = (prefix) => Array.from({ length: 30 }, (_, at) => `${prefix}/${at}`)
const never = new Int32Array(new SharedArrayBuffer(4))
let locks = []

const nodesOfLocks = async () => {
  const found = await Array.fromAsync(cluster.locks({ scope: 'cluster' }))
  return [
    ...new Set(found.filter(({ program }) => program?.name === name).map(({ node }) => node)),
  ].sort()
}

const steps = {
  /** Locks names until all three nodes have sessions with its locks. */
  async spread() {
    for (let round = 0; (await nodesOfLocks()).length < 3; round += 1) {
      await Promise.all(locks.map((lock) => lock.unlock()))
      await Promise.all(names(`${name}-${round}`).map((one) => space.request(one, () => undefined)))
      locks = await Promise.all(names(name).map((one) => space.acquire(one)))
    }
  },
  /** Blocks until the file exists. */
  block(until) {
    process.send('blocks')
    while (!existsSync(until)) Atomics.wait(never, 0, 0, 20)
    return steps.countHeld()
  },
  lock: (prefix) => Promise.all(names(prefix).map((one) => space.request(one, () => undefined))),
  async countFree(prefix) {
    const got = await Promise.all(names(prefix).map((one) => space.tryAcquire(one)))
    await Promise.all(got.map((lock) => lock?.unlock()))
    return got.filter(Boolean).length
  },
  async unlock() {
    await Promise.all(locks.map((lock) => lock.convert('PR')))
    await Promise.all(locks.map((lock) => lock.unlock()))
  },
  /** Orders it for the node of that name, and waits until that has obeyed. */
  async order(text) {
    await cluster.order(text)
    const [verb, node] = text.split(' ')
    const stateOf = async () =>
      (await cluster.status()).members.find((one) => one.node === node).state
    while (((await stateOf()) === 'drained') !== (verb === 'drain')) await delay(50)
  },
  countHeld: () => locks.filter(({ held }) => held).length,
  /** Exits, and tells how many locks it believed to hold until the file exists. */
  exitSlowly(until) {
    process.on('exit', () => {
      while (!existsSync(until)) Atomics.wait(never, 0, 0, 20)
      writeFileSync(`${until}.held`, String(steps.countHeld()))
    })
    process.exit()
  },
  exit: () => process.exit(),
  close: () => cluster.close(),
}

process.on('message', async ([step, argument]) =>
  process.send((await steps[step](argument)) ?? 'done'),
)
process.send('ready')
