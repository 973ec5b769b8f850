// @module-tag extended
/** With the default settings, on real stores: most members are lost, or the store is away during a deploy. */
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { expect, onTestFinished } from 'vitest'
import { startCommand } from '../support/running.ts'
import { needs, newFolder, startEtcdCluster, startPostgres, urlAt } from './servers.ts'
import { Service } from './service.ts'
import { startReplica } from './start-replica.ts'

/** Only below the outage time, because a machine may be busy. The swarm and the trial `deployment` demand 15 s. */
const TAKEOVER_MS = 55_000
const onPostgres = async () => urlAt((await startPostgres()).port)
const onEtcd = async () => (await startEtcdCluster(['e1'])).url

/** Each has a temporary directory of its own, so its death leaves no proof, as on another machine. */
async function startDaemon(url: string, ...flags: string[]) {
  const args = ['node', '--store', url, '--port', '0', '--quick-start', ...flags]
  const daemon = startCommand(args, { TMPDIR: newFolder() })
  onTestFinished(() => void daemon.child.kill('SIGKILL'))
  await daemon.said('has recovered')
  return { ...daemon, address: /listens at (\S+)/.exec(daemon.stdout())?.[1] }
}

needs('initdb', 'etcd', 'openssl').each([
  ['PostgreSQL', 2, onPostgres],
  ['etcd', 4, onEtcd],
])('on %s, the last replica gets the lock of one of %d frozen ones', async (_, count, start) => {
  const service = new Service({ url: await start(), leads: true })
  const lost = Array.from({ length: count }, (_, at) => service.add({ keeps: `lock ${at}` }))
  await service.goesOn()
  const survivor = service.add({ keeps: 'lock 0' })
  await expect.poll(() => survivor.all('fact').map(({ fact }) => fact.kind)).toContain('safe')
  await delay(2_000)
  const frozenAt = performance.now()
  for (const replica of lost) replica.signal('SIGSTOP')
  await expect.poll(() => survivor.all('keeps')).toHaveLength(1)
  expect(performance.now() - frozenAt).toBeLessThan(TAKEOVER_MS)
  for (const replica of lost) replica.signal('SIGCONT')
  await service.goesOn()
  service.expectOneLeader()
})

needs('initdb').each([
  ['PostgreSQL', 'SIGSTOP', onPostgres],
  ['SQLite', 'SIGKILL', () => `sqlite:${newFolder()}/store.db`],
])('on %s, the last daemon grants after %s of two, and of a holder', async (_, signal, start) => {
  const url = await start()
  const daemons = [await startDaemon(url), await startDaemon(url), await startDaemon(url)]
  const [first, second, survivor] = daemons
  const holder = startCommand(['run', 'shop/held', '--', 'sh', '-c', 'echo holds; exec cat'], {
    HOLDFAST_ADDRESS: first.address,
  })
  onTestFinished(() => void holder.child.kill('SIGKILL'))
  await holder.said('holds')
  await using cluster = await connect(survivor.address)
  await delay(2_000)
  const lostAt = performance.now()
  holder.child.kill('SIGSTOP')
  for (const { child } of [first, second]) child.kill(signal)
  const names = ['held', ...Array.from({ length: 20 }, (_, at) => `free ${at}`)]
  const shop = cluster.lockspace('shop')
  await Promise.all(names.map((name) => shop.request(name, { timeoutMs: 90_000 }, () => undefined)))
  expect(performance.now() - lostAt).toBeLessThan(TAKEOVER_MS)
})

needs('initdb')('locks outlast 45 s without PostgreSQL, while members are stopped', async () => {
  const { port, server } = await startPostgres()
  const service = new Service({ url: urlAt(port) })
  for (let added = 0; added < 3; added += 1) service.add()
  await service.goesOn()
  const daemon = await startDaemon(urlAt(port))
  // Its time is over before it can send its final leave message.
  const embedded = await startReplica(urlAt(port), newFolder(), { leaveMs: 500 })
  server.signal('SIGSTOP')
  daemon.child.kill('SIGTERM')
  const stopped = embedded.stop('SIGTERM')
  service.add()
  await delay(45_000)
  await Promise.all([daemon.ended, stopped])
  server.signal('SIGCONT')
  await service.goesOn()
  service.expectNoHarm()
})
