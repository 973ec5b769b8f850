// @module-tag extended
/** With no option set, a program keeps its locks through synchronous work, and operators see the block. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { startPlayCluster } from '../support/play-cluster.ts'

const cluster = await startPlayCluster({ nodes: 3, timing: 'wan' })
/** Longer than a lease of that timing. */
const BLOCK_MS = 13_000
const HOLDER = new URL('../support/blocked-holder.ts', import.meta.url)

/** The callback blocks at once, and until `goOn` is called. */
async function startBlocked(name: string, address = '') {
  const file = join(await folderOfTest(), 'go-on')
  const program = cluster.script(HOLDER, [name, file, address])
  await program.said('blocks at')
  const goOn = async () => {
    await writeFile(file, '')
    return await program.ended
  }
  return { at: /blocks at (\S+)/.exec(program.stdout())?.[1], goOn }
}

const toFirst = cluster.addressOf('n1')
const textOf = async (...words: string[]) =>
  (await cluster.holdfast(words).ended).stdout.replace(/\s+/g, ' ')

test('the block shows in the logs, in status and in why, and outlasts the death of its only node', async () => {
  const { goOn } = await startBlocked('report', toFirst)
  await using rival = await cluster.connect(1)
  let isGranted = false
  const next = rival.lockspace('default').request('report', () => {
    isGranted = true
  })
  await delay(BLOCK_MS)
  expect(cluster.log.map(({ message }) => message).join()).toContain('has blocked its event loop')
  expect(await textOf('status')).toMatch(/is blocked\..*has been silent for/)
  expect(await textOf('why', 'report')).toContain('its event loop is blocked')
  await cluster.restartNode('n1', 'SIGKILL')
  await delay(BLOCK_MS)
  expect(isGranted).toBe(false)
  const { stdout, stderr } = await goOn()
  expect(stdout).toContain('held true')
  expect(stderr).toContain('HoldfastBlockWarning')
  await next
})

test('a blocked program does not fail over to another cluster', async () => {
  const port = await getPort()
  const addresses = [toFirst, `ws://127.0.0.1:${port}`, cluster.addressOf('n2')]
  const { goOn } = await startBlocked('export', addresses.join())
  const { token: clientToken } = cluster.login
  const place = { name: 'n4', cluster: 'play', listen: { port }, timing: 'wan' }
  const stranger = await createNode({ ...place, clientToken, quickStart: true })
  onTestFinished(() => stranger.close())
  await using rival = await cluster.connect(1)
  await cluster.restartNode('n1', 'SIGKILL')
  await delay(2 * BLOCK_MS)
  expect(await rival.lockspace('default').tryAcquire('export')).toBeUndefined()
  await stranger.close()
  expect((await goOn()).stdout).toContain('held true')
})

test('an operator can revoke the lock of a blocked program', async () => {
  const { goOn } = await startBlocked('endless', toFirst)
  await using rival = await cluster.connect(1)
  const next = rival.lockspace('default').request('endless', () => 'granted')
  await cluster.holdfast(['release', 'endless', '--force', '--yes']).ended
  expect(await next).toBe('granted')
  expect((await goOn()).stdout).toMatch(/lost (revoked|stalled)/)
})

test('a program that embeds a node keeps its lock, too', async () => {
  const { token } = cluster.login
  const { at, goOn } = await startBlocked('import')
  await delay(BLOCK_MS)
  await using rival = await connect(at, { token })
  expect(await rival.lockspace('default').tryAcquire('import')).toBeUndefined()
  expect((await goOn()).stdout).toContain('held true')
})
