// @module-tag extended
/** A program that has one address, and never locks. */
import { connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { startPlayCluster } from '../support/play-cluster.ts'
import { Tunnel } from '../support/tunnel.ts'

const cluster = await startPlayCluster({ nodes: 3 })

test('its queries go on when its connection hangs', async () => {
  using tunnel = await Tunnel.open(cluster.addressOf('n1'))
  await using watcher = await connect(tunnel.address, cluster.login)
  await tunnel.silence(0)
  const began = performance.now()
  const [status, locks] = await Promise.all([watcher.status(), Array.fromAsync(watcher.locks({}))])
  expect([status.state, locks]).toEqual(['member', []])
  expect(performance.now() - began).toBeLessThan(8_000)
})

test.each(['SIGKILL', 'SIGSTOP'] as const)('it moves on when its node gets %s', async (signal) => {
  await using watcher = await connect(cluster.addressOf('n1'), cluster.login)
  cluster.nodes.get('n1')?.kill(signal)
  await expect.poll(async () => (await watcher.status()).node, { timeout: 8_000 }).not.toBe('n1')
  expect(await Array.fromAsync(watcher.sessions())).not.toEqual([])
  await cluster.restartNode('n1', 'SIGKILL')
})
