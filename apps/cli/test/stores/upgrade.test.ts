// @module-tag slow
/** Three daemons of the third 0.1.0 on a store are upgraded one by one, while programs of both releases hold locks. */
import { spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished } from 'vitest'
import { command, isOnDemand, SOURCE, watch } from '../support/running.ts'
import { checkOut, hasCommit } from '../upgrade/checkout.ts'
import { needs, newFolder, startEtcdCluster, startPostgres, urlAt } from './servers.ts'

const RELEASE = '290adb28'
const hasRelease = hasCommit(RELEASE)
const access = { token: 'a-token-for-the-clients', patienceMs: 60_000 }
const env = { ...process.env, HOLDFAST_CLIENT_TOKEN: access.token, HOLDFAST_TOKEN: access.token }

describe.runIf(isOnDemand && hasRelease)('skipped without the history, or the store', () => {
  let cwd: string
  beforeAll(() => {
    cwd = checkOut(RELEASE)
  })
  afterAll(() => rmSync(cwd, { recursive: true }))

  function start(file: string, args: readonly string[]) {
    const running = watch(spawn(process.execPath, [SOURCE, file, ...args], { env }))
    onTestFinished(() => void running.child.kill('SIGKILL'))
    return running
  }

  async function upgrade(store: string, ofLastNode = store) {
    const old = join(cwd, 'apps/cli/src/main.ts')
    const ports = [await getPort(), await getPort(), await getPort()]
    const addresses = ports.map((port) => `ws://127.0.0.1:${port}`)
    const startNode = async (file: string, at: number) => {
      const url = at === 2 ? ofLastNode : store
      const flags = ['--store', url, '--port', String(ports[at]), '--skip-rehearsal']
      const node = start(file, ['node', ...flags])
      await node.said('has recovered')
      await using cluster = await connect(addresses[at], access)
      await expect
        .poll(() => cluster.status())
        .toMatchObject({ active: true, members: { length: 3 } })
      return node
    }
    const nodes = await Promise.all(ports.map((_, at) => startNode(old, at)))
    const job = ['old', '--', 'sh', '-c', 'echo has; read line']
    const holder = start(old, ['run', '--address', addresses.join(), ...job])
    await holder.said('has')
    await using cluster = await connect(addresses, access)
    const space = cluster.lockspace('upgrade')
    const held = await space.acquire('held')
    let last = 0n
    // A node of the old release comes back once, into a cluster whose writer is new.
    for (const [at, file] of [
      [0, command],
      [1, command],
      [2, old],
      [2, command],
      [0, command],
    ] as const) {
      nodes[at].child.kill('SIGTERM')
      expect(await nodes[at].ended).toMatchObject({ code: 0 })
      nodes[at] = await startNode(file, at)
      await delay(1_000)
      const token = await space.request('turn', (lock) => lock.token)
      expect([held.held, token > last]).toEqual([true, true])
      last = token
      // An old node takes the branches of a program for parties of their own, so nobody gets one yet.
      if (file === old) expect(await nodesOfBusyProgram(addresses[0])).toBe(1)
    }
    await expect.poll(() => nodesOfBusyProgram(addresses[0])).toBe(3)
    holder.child.stdin.end('\n')
    expect(await holder.ended).toMatchObject({ code: 0 })
  }

  /** How many nodes a new program uses for 300 names. */
  async function nodesOfBusyProgram(address: string): Promise<number> {
    await using cluster = await connect(address, access)
    const used = new Set<string>()
    for (let count = 0; count < 300; count += 1) {
      await using lock = await cluster.lockspace('busy').acquire(`name-${count}`)
      used.add(lock.handle.session.split('/')[0])
      if (count % 50 === 0) await delay(100)
    }
    return used.size
  }

  needs()('on SQLite', () => upgrade(`sqlite:${join(newFolder(), 'holdfast.db')}`))
  needs('initdb')('on PostgreSQL', async () => upgrade(urlAt((await startPostgres()).port)))
  needs('initdb')('with two roles that have their rights by default', async () => {
    const { port, sql } = await startPostgres()
    sql(`CREATE ROLE jobs LOGIN; CREATE ROLE report LOGIN;
      ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO jobs, report;
      CREATE TABLE holdfast (cluster text PRIMARY KEY, stamp text, record text, written timestamptz)`)
    await upgrade(urlAt(port), urlAt(port).replace('admin', 'jobs'))
    const mayRead = (role) => sql(`SELECT has_table_privilege('${role}', 'holdfast', 'SELECT')`)
    expect(['jobs', 'report'].map(mayRead)).toEqual(['t', 't'])
  })
  needs('etcd', 'openssl')('on etcd', async () => upgrade((await startEtcdCluster(['e1'])).url))
})
