// @module-tag extended
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { expect, onTestFinished, test } from 'vitest'
import { findFreePorts } from '../../src/processes/free-ports.ts'
import { folderOfTest } from '../support/folder.ts'
import { type Running, startCommand } from '../support/running.ts'

function startUp(data: string, ...more: readonly string[]): Running {
  return startCommand(['up', '--nodes', '2', '--port', '18400', '--data', data, ...more])
}

/** Resolves when `up` has told its first line. */
async function up(data: string, ...more: readonly string[]) {
  const running = startUp(data, ...more)
  onTestFinished(() => void running.child.kill())
  await running.said('\n')
  const [address = ''] = running.stdout().split('\n')
  return { ...running, address }
}

/** A node is there soon after its address is told. */
async function grant(address: string): Promise<bigint> {
  for (;;) {
    try {
      await using cluster = await connect(address)
      return await cluster.lockspace('a').request('b', (lock) => lock.token ?? 0n)
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
  }
}

test('up runs a cluster that clients find without a token, pauses it as a whole, and goes on with it', async () => {
  const data = await folderOfTest()
  const tokens: bigint[] = []
  for (let round = 0; round < 2; round += 1) {
    const { child, address, ended, stderr } = await up(data)
    tokens.push(await grant(address))
    expect(stderr()).toMatch(/^\d\d:\d\d:\d\d n1 listens at ws:/m)
    const sentence = 'the cluster is ready; try: holdfast run --address ws://127.0.0.1:'
    await expect.poll(stderr).toContain(sentence)
    child.kill('SIGINT')
    expect((await ended).code).toBe(0)
    expect(stderr()).not.toContain('ended:')
  }
  const [first = 0n, second = 0n] = tokens
  expect(second).toBeGreaterThan(first)
})

test('a second up says where the cluster runs, and has a dead node started again', async () => {
  const data = await folderOfTest()
  const { child, address, ended, stdout, stderr } = await up(data)
  await grant(address)
  const started = (): readonly string[] => stderr().match(/n\d listens at .*/g) ?? []
  const [, pid = ''] = /n2 listens at .*\(process (\d+)\)/.exec(stderr()) ?? []
  process.kill(Number(pid), 'SIGKILL')
  const sentence =
    'n2 ended: SIGKILL; to have it back, run the same `holdfast up` again in another terminal'
  await expect.poll(stderr).toContain(sentence)
  const addresses = stdout().trim().replace('\n', ', ')
  expect(await startUp(data).ended).toMatchObject({
    code: 69,
    stderr: `holdfast: a cluster already runs on the folder ${data}: ${addresses}; it starts its dead nodes again; for a second cluster, give --data\n`,
  })
  await expect.poll(() => started().length).toBe(3)
  expect(started().at(-1)).toContain('n2')
  await grant(address)
  child.kill('SIGINT')
  expect((await ended).code).toBe(0)
})

test('up says so when it cannot keep the ports of its folder', async () => {
  const data = await folderOfTest()
  await using other = createServer().listen(0, '127.0.0.1')
  await once(other, 'listening')
  const { port } = other.address() as AddressInfo
  // An earlier run was asked for 18400, and saved these two.
  await writeFile(join(data, 'ports'), `18400 18400 ${port}\n`)
  const { child, address: line, ended, stderr } = await up(data, '--json')
  const [address] = JSON.parse(line).addresses
  child.kill('SIGINT')
  await ended
  const sentence = `some of this cluster's ports (18400, ${port}) are taken; using ${new URL(address).port}, `
  expect(stderr()).toContain(sentence)
})

test('up stops the other nodes and fails when a node loses its port before it listens', async () => {
  // This runs first in the process of n2, after `up` has found the port free.
  const takePort = `
    import { createServer } from 'node:net'
    const flag = (name) => process.argv[process.argv.indexOf(name) + 1]
    if (flag('--name') === 'n2') createServer().listen(flag('--port'), '127.0.0.1').unref()`
  const { child, ended } = startCommand(
    ['up', '--nodes', '2', '--port', '18400', '--data', await folderOfTest()],
    { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(takePort)}` },
  )
  onTestFinished(() => void child.kill())
  const { code, stdout, stderr } = await ended
  expect(code).toBe(69)
  expect(stderr).toContain('n2 cannot start: ')
  expect(stderr).toContain('holdfast: n2 did not start (exit code 1), so all nodes have stopped')
  const portOfN1 = Number(/:(\d+)/.exec(stdout)?.[1])
  expect(await findFreePorts(portOfN1, 1)).toEqual([portOfN1])
})

test('a signal that arrives twice lets up finish its stop', async () => {
  const { child, ended, address, stdout, stderr } = await up(await folderOfTest(), '--nodes', '1')
  await grant(address)
  const pidOfNode = () => /\(process (\d+)\)/.exec(stdout() + stderr())?.[1]
  await expect.poll(pidOfNode).toBeDefined()
  // The stop then takes 2 s.
  process.kill(Number(pidOfNode()), 'SIGSTOP')
  child.kill('SIGTERM')
  await new Promise((resolve) => setTimeout(resolve, 300))
  child.kill('SIGTERM')
  expect(await ended).toMatchObject({ code: 0 })
})
