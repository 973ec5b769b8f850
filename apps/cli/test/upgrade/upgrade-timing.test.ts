/** Three daemons of 0.2.0 get this release and its bound on clock drift, while programs of both releases hold locks. */
import { execFile, spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { connect, handOver, OrphanNotFoundError, redeem } from '@holdfast/client'
import { runOnce, semaphore } from '@holdfast/client/recipes'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished } from 'vitest'
import { needs, newFolder, startEtcdCluster, startPostgres, urlAt } from '../stores/servers.ts'
import { command, isOnDemand, SOURCE, watch } from '../support/running.ts'
import { checkOut, hasCommit } from './checkout.ts'

const RELEASE = '70b42f09'
const hasRelease = hasCommit(RELEASE)
const access = { token: 'a-token-for-the-clients', patienceMs: 60_000 }

describe.runIf(isOnDemand && hasRelease)('skipped without the history, or the store', () => {
  let cwd: string
  beforeAll(() => {
    cwd = checkOut(RELEASE)
  })
  afterAll(() => rmSync(cwd, { recursive: true }))

  function start(file: string, args: readonly string[], variables = {}) {
    const env = { ...process.env, HOLDFAST_CLIENT_TOKEN: access.token, ...variables }
    const running = watch(spawn(process.execPath, [SOURCE, file, ...args], { env }))
    onTestFinished(() => void running.child.kill('SIGKILL'))
    return running
  }

  async function upgrade(settingsOf) {
    const old = join(cwd, 'apps/cli/src/main.ts')
    const ports = [await getPort(), await getPort(), await getPort()]
    const addresses = ports.map((port) => `ws://127.0.0.1:${port}`)
    const startNode = async (file: string, at: number) => {
      const args = ['node', '--port', String(ports[at]), '--skip-rehearsal']
      const node = start(file, args, settingsOf(at, addresses))
      await node.said('has recovered')
      await using cluster = await connect(addresses[at], access)
      const whole = { active: true, members: { length: 3 } }
      await expect.poll(() => cluster.status()).toMatchObject(whole)
      return node
    }
    const nodes = await Promise.all(ports.map((_, at) => startNode(old, at)))
    const where = ['--address', addresses.join()]
    const holder = start(old, ['run', ...where, 'old', '--', 'sh', '-c', 'echo has; read line'])
    await holder.said('has')
    await using cluster = await connect(addresses, access)
    const space = cluster.lockspace('upgrade')
    const held = await space.acquire('held')
    let last = 0n
    const restart = async (at: number, file = command) => {
      nodes[at].child.kill('SIGTERM')
      expect(await nodes[at].ended).toMatchObject({ code: 0 })
      nodes[at] = await startNode(file, at)
      const token = await space.request('turn', (lock) => lock.token)
      expect([held.held, token > last]).toEqual([true, true])
      last = token
    }
    const timing = async (...args) => {
      const ended = await start(command, ['timing', ...where, ...args]).ended
      expect(ended).toMatchObject({ code: 0 })
      return JSON.stringify(ended)
    }
    const ticketFor = async (name: string) =>
      handOver(await space.acquire(name), { withinMs: 3_600_000 })
    const nightly = { atLeastMs: 3_600_000, returnEarly: true }
    const giver = `import { connect, handOver } from '${join(cwd, 'packages/client/src/index.ts')}'
      import { runOnce } from '${join(cwd, 'packages/client/src/recipes/index.ts')}'
      const space = (await connect('${addresses[0]}', ${JSON.stringify(access)})).lockspace('upgrade')
      await runOnce(space, 'nightly', () => {}, ${JSON.stringify(nightly)})
      console.log(await handOver(await space.acquire('of-old'), { withinMs: 3_600_000 }))
      process.exit()`
    const given = await promisify(execFile)(process.execPath, [
      SOURCE,
      '--input-type=module',
      '-e',
      giver,
    ])
    const tickets = [given.stdout]
    for (const at of [0, 1, 2]) {
      tickets.push(await ticketFor(`ticket-${at}`))
      await restart(at)
      expect(await runOnce(space, 'nightly', expect.unreachable, nightly)).toBe(false)
    }
    for (const ticket of tickets) await redeem(space, ticket)
    const [forOld, rolledBack] = [await ticketFor('for-old'), await ticketFor('rolled-back')]
    const worker = `import { connect, redeem } from '${join(cwd, 'packages/client/src/index.ts')}'
      await using cluster = await connect('${addresses[0]}', ${JSON.stringify(access)})
      await redeem(cluster.lockspace('upgrade'), '${forOld}')`
    expect(await start('--input-type=module', ['-e', worker]).ended).toMatchObject({ code: 0 })
    await space.acquire('for-old')
    await restart(1, old)
    for (const ticket of [forOld, rolledBack])
      await expect(redeem(space, ticket)).rejects.toThrow(OrphanNotFoundError)
    await space.acquire('rolled-back')
    await restart(1)
    expect(await timing()).toContain('rho=0.01')
    await timing('rho=0.05')
    await restart(0)
    expect(await timing()).not.toContain('rho=0.01')
    holder.child.stdin.end('\n')
    expect(await holder.ended).toMatchObject({ code: 0 })
  }

  needs()('clients of both releases share the limit of a semaphore', async () => {
    const old = {
      ...(await import(join(cwd, 'packages/client/src/index.ts'))),
      ...(await import(join(cwd, 'packages/client/src/recipes/index.ts'))),
    }
    const port = await getPort()
    const args = ['node', '--port', String(port), '--data-dir', newFolder(), '--quick-start']
    await start(command, args, {
      HOLDFAST_NAME: 'n0',
      HOLDFAST_PEERS: `n0=ws://127.0.0.1:${port}`,
      HOLDFAST_PEER_TOKEN: 'a-token-for-the-nodes',
    }).said('has recovered')
    await using before = await old.connect(`ws://127.0.0.1:${port}`, access)
    await using after = await connect(`ws://127.0.0.1:${port}`, access)
    const theirs = old.semaphore(before.lockspace('s'), 'x', { slots: 12 })
    const ours = semaphore(after.lockspace('s'), 'x', { slots: 12 })
    await expect(theirs.acquire({ weight: 2 })).rejects.toThrow('weight: unknown')
    const kinds = [
      { pool: theirs, callers: 12, options: {}, jobs: 0 },
      { pool: ours, callers: 24, options: {}, jobs: 0 },
      { pool: ours, callers: 1, options: { weight: 5 }, jobs: 0 },
    ]
    let [inside, most] = [0, 0]
    const caller = async (kind) => {
      const { weight = 1 } = kind.options
      const job = async () => {
        inside += weight
        most = Math.max(most, inside)
        await delay(50)
        inside -= weight
        kind.jobs += 1
      }
      while (kinds.some(({ jobs }) => jobs < 10)) await kind.pool.request(job, kind.options)
    }
    await Promise.all(kinds.flatMap((kind) => Array(kind.callers).fill(kind)).map(caller))
    expect(most).toBe(12)
  })

  needs()('on voters', async () => {
    const folder = newFolder()
    await upgrade((at, addresses) => ({
      HOLDFAST_NAME: `n${at}`,
      HOLDFAST_PEERS: addresses.map((address, each) => `n${each}=${address}`).join(),
      HOLDFAST_DATA_DIR: join(folder, `n${at}`),
      HOLDFAST_PEER_TOKEN: 'a-token-for-the-nodes',
    }))
  })

  needs('etcd')('on etcd', async () => {
    const { url } = await startEtcdCluster(['e1'])
    await upgrade(() => ({ HOLDFAST_STORE: url }))
  })

  needs('initdb')('on PostgreSQL, where the record then names its timeline', async () => {
    const { port, sql } = await startPostgres()
    await upgrade(() => ({ HOLDFAST_STORE: urlAt(port) }))
    expect(sql("SELECT record FROM holdfast WHERE cluster = 'holdfast'")).toContain('"timeline"')
  })
})
