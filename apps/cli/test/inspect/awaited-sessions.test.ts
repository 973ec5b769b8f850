// @module-tag extended
/** What operators and programs are told under a session timeout, on real processes. It needs a quiet machine. */
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { launchPlayCluster } from '../support/play-cluster.ts'

const HOLDER = new URL('../support/holder.ts', import.meta.url)

test('status, a timeout and the log name the session that a recovery waits for', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3, flags: ['--session-timeout-ms=10000'] })
  Object.assign(process.env, cluster.variables)
  const holder = cluster.script(HOLDER, [], { HOLDFAST_ADDRESS: cluster.addressOf('n3') })
  await holder.said('held')
  await using other = await cluster.connect()
  // On a busy machine the grant may overtake the registration of its session.
  await delay(3_000)
  const { pid } = holder.child
  holder.child.kill('SIGSTOP')
  await cluster.endNode('n3', 'SIGKILL')
  holder.child.kill('SIGKILL')
  await expect.poll(async () => (await other.status()).awaited?.count).toBe(1)
  const [text, json, error] = await Promise.all([
    holdfast('status'),
    holdfast('status', '--json'),
    other.lockspace('test').acquire('held', { timeoutMs: 500 }).catch(String),
  ])
  const named = new RegExp(`waits about \\d+ s more for session \\w{8} of .*${pid}.*n3`, 's')
  expect(text.stdout).toMatch(named)
  expect(error).toMatch(named)
  expect(JSON.parse(json.stdout).awaited.sessions).toMatchObject([{ node: 'n3', program: { pid } }])
  await other.lockspace('test').acquire('held')
  expect(await other.status()).not.toHaveProperty('awaited')
  const logged = cluster.log.filter(({ message }) => named.test(message))
  expect(logged.map(({ node }) => node).toSorted()).toEqual(['n1', 'n2'])
})

test('an operator adopts the timeout, takes a hung lock, and turns it off', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  Object.assign(process.env, cluster.variables)
  const said = async (...args: string[]) => {
    const { code, stdout, stderr } = await holdfast(...args)
    expect(code, stderr).toBe(0)
    return stdout + stderr
  }
  const holder = cluster.script(HOLDER, [])
  await holder.said('held')
  const hint = 'holdfast timing sessionTimeoutMs=10000'
  expect(await said('status')).toContain(hint)
  await said('timing', 'sessionTimeoutMs=10000')
  expect(await said('status')).not.toContain(hint)
  await delay(3_000)
  holder.child.kill('SIGSTOP')
  expect(await said('release', '--space=test', 'held', '--force', '--yes')).toContain('done:')
  holder.child.kill('SIGKILL')
  await said('timing', 'sessionTimeoutMs=0')
  await expect.poll(() => said('timing')).toBe('default\n')
})
