// @module-tag extended
/** Three processes update one file by three paths, while the first node is killed. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { link, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { startNodeProcess } from '../support/node-process.ts'

const [clientToken, peerToken] = ['a-token-for-the-clients', 'a-token-for-the-nodes']

async function startNodes() {
  const ports = [await getPort(), await getPort(), await getPort()]
  const all = ports.map((port, at) => ({ node: `n${at + 1}`, address: `ws://127.0.0.1:${port}` }))
  const common = { clientToken, peerToken, timing: 'default', limits: {}, quickStart: true }
  const nodes = await Promise.all(
    all.map(({ node: name }, at) =>
      startNodeProcess({
        node: { ...common, name, listen: { port: ports[at] }, peers: all.toSpliced(at, 1) },
      }),
    ),
  )
  for (const node of nodes) onTestFinished(() => node[Symbol.asyncDispose]())
  return nodes
}

/** Resolves when the worker has its standing ranges, with a function that asks for its figures. */
async function startWorker(addresses, path, number) {
  const words = [addresses.join(), clientToken, path, String(number)]
  const child = fork(join(import.meta.dirname, 'worker.ts'), words, {
    execArgv: ['--conditions=@holdfast/source'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const ended = once(child, 'exit').then(() => Promise.reject(new Error('a worker has ended')))
  const hear = async () => (await Promise.race([once(child, 'message'), ended]))[0]
  await hear()
  return (word = 'tell') => child.send(word) && hear()
}

test('no update is lost, no token falls, and no lock is lost', async () => {
  const folder = await folderOfTest()
  const paths = ['file', 'hard', 'soft'].map((name) => join(folder, name))
  await writeFile(paths[0], new Uint8Array(8 * 16))
  await Promise.all([link(paths[0], paths[1]), symlink(paths[0], paths[2])])
  const nodes = await startNodes()
  const addresses = nodes.map(({ address }) => address)
  const workers = []
  for (const [at, path] of paths.entries()) {
    workers.push(await startWorker([...addresses.slice(at), ...addresses.slice(0, at)], path, at))
  }
  const askAll = (word) => Promise.all(workers.map((ask) => ask(word)))
  await delay(2_000)
  await using onlooker = await connect(addresses[1], { token: clientToken })
  const [{ master }] = await Array.fromAsync(onlooker.locks({}))
  // The master also has the session of one worker.
  await nodes[Number(master.slice(1)) - 1][Symbol.asyncDispose]()
  const before = await askAll()
  const goesOn = ({ updates }, at) => updates > before[at].updates + 100
  await expect.poll(async () => (await askAll()).every(goesOn)).toBe(true)
  const after = await askAll('stop')
  const bytes = await readFile(paths[0])
  const counts = Array.from({ length: 8 }, (_, at) => Number(bytes.readBigUint64LE(16 * at)))
  const sum = (numbers) => numbers.reduce((a, b) => a + b)
  expect(sum(counts)).toBe(sum(after.map(({ updates }) => updates)))
  expect(after).toMatchObject(workers.map(() => ({ losses: 0, fallenTokens: 0, standing: 2 })))
})
