/** Somebody who has a cluster of the first release installs Holdfast from git, and loses a node. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import getPort from 'get-port'
import { afterAll, expect, test } from 'vitest'
import { addProgramsOfRoot, type Consumer, createEmptyFolder, createRelease } from '../consumer.ts'

const today = await createEmptyFolder()
const [first] = await Promise.all([
  createRelease('320cae5'),
  today.shell('npm install "git+file://$CHECKOUT"'),
])
const ports = [await getPort(), await getPort(), await getPort()]
const addresses = ports.map((port) => `ws://127.0.0.1:${port}`)
const env = {
  HOLDFAST_CLIENT_TOKEN: 'a-token-for-the-clients',
  HOLDFAST_PEER_TOKEN: 'a-token-for-the-nodes',
}
const children: ChildProcess[] = []

afterAll(async () => {
  for (const child of children) child.kill('SIGKILL')
  await Promise.all([first.remove(), today.remove()])
})

function start(words: string[]) {
  const child = spawn(process.execPath, words, { cwd: today.folder, env })
  children.push(child)
  child.stderr.pipe(process.stderr, { end: false })
  return child
}

function startNodes({ folder }: Consumer) {
  const all = addresses.map((address, at) => `n${at}=${address}`)
  return ports.map((port, at) => {
    const own = ['--name', `n${at}`, '--port', `${port}`, '--data-dir', `data/n${at}`]
    const peers = ['--peers', all.toSpliced(at, 1).join()]
    const node = start([join(folder, 'node_modules/.bin/holdfast'), 'node', ...own, ...peers])
    node.stderr.unpipe().resume()
    node.stdout.resume()
    return node
  })
}

/** A program that wants the lock. `nextLine` rejects when the program has ended. */
function startProgram(nodes: string[]) {
  const child = start(['take.mjs', ...nodes])
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const nextLine = async () => (await lines.next()).value ?? expect.fail('the program has ended')
  return { child, nextLine }
}

async function tokenOfFirstRelease() {
  const nodes = startNodes(first)
  const job = ['run', '--address', addresses.join(), 'job', '--', 'printenv', 'HOLDFAST_TOKEN']
  const run = () => first.run('node_modules/.bin/holdfast', job, env)
  await expect.poll(run, { timeout: 120_000 }).toMatch(/^\d+\n$/)
  const token = BigInt(await run())
  for (const node of nodes) node.kill('SIGKILL')
  await Promise.all(nodes.map((node) => once(node, 'exit')))
  return token
}

test('old folders open, and the lock goes to a second program after a node is killed', async () => {
  await addProgramsOfRoot(today)
  const oldToken = await tokenOfFirstRelease()

  const [victim] = startNodes(today)
  const holder = startProgram(addresses)
  const heldToken = BigInt(await holder.nextLine())
  expect(heldToken).toBeGreaterThan(oldToken)

  victim.kill('SIGKILL')
  const second = startProgram(addresses.slice(1))
  holder.child.stdin.end()
  expect(BigInt(await second.nextLine())).toBeGreaterThan(heldToken)
})
