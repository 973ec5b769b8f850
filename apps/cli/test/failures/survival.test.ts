// @module-tag extended
/**
 * A lock lives as long as its program, on real nodes and with default options. `failure.test.ts` has the trials that the test
 * command runs.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect, type Lock } from '@holdfast/client'
import { expect, test } from 'vitest'
import { launchPlayCluster, type PlayCluster } from '../support/play-cluster.ts'
import { Tunnel } from '../support/tunnel.ts'

const SPACE = 'test'
const holderFile = new URL('../support/holder.ts', import.meta.url)

/** Takes `count` locks, in chunks that leave the program time for its pings. */
async function take(program: Cluster, count: number): Promise<readonly Lock[]> {
  const locks: Lock[] = []
  while (locks.length < count) {
    const length = Math.min(500, count - locks.length)
    const names = Array.from({ length }, (_, at) => `lock-${locks.length + at}`)
    locks.push(...(await Promise.all(names.map((name) => program.lockspace(SPACE).acquire(name)))))
  }
  return locks
}

/** Takes locks that a rival waits for. The result checks that all are still there, and then hands some to the rival. */
async function holdAgainst(program: Cluster, rival: Cluster, count = 10) {
  const locks = await take(program, count)
  const tokens = locks.map(({ token }) => token)
  const wanted = locks.filter((_, at) => at % (count / 10) === 0)
  const turns = wanted.map((lock) =>
    rival
      .lockspace(SPACE)
      .request(lock.name, ({ token = 0n }) => (lock.held ? 'two holders' : token > lock.token))
      .catch(String),
  )
  return async (): Promise<void> => {
    // The answer comes when the move is over and the cluster has recovered.
    await program.lockspace(SPACE).request('probe', () => undefined)
    expect(locks.filter(({ held }) => !held).length).toBe(0)
    expect(locks.filter(({ token }, at) => token !== tokens[at]).length).toBe(0)
    let granted = 0
    for await (const { queue, resource } of program.locks({}))
      if (queue === 'granted' && resource.name.startsWith('lock-')) granted += 1
    expect(granted).toBe(count)
    await Promise.all(wanted.map((lock) => lock.unlock()))
    expect(await Promise.all(turns)).toEqual(wanted.map(() => true))
  }
}

async function crashAll(cluster: PlayCluster): Promise<void> {
  await Promise.all(cluster.members.map((name) => cluster.endNode(name, 'SIGKILL')))
  for (const name of cluster.members) cluster.startNode(name)
  await cluster.gathered(cluster.members)
}

test('the lock of a program that was stopped does not come back in later restarts', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  const holder = cluster.script(holderFile, ['stopped'])
  await holder.said('held')
  holder.child.kill('SIGSTOP')
  await using rival = await cluster.connect(2)
  const lock = await rival.lockspace(SPACE).acquire('stopped')
  await cluster.endNode('n1', 'SIGKILL')
  cluster.startNode('n1')
  holder.child.kill('SIGCONT')
  await holder.said('held=false')
  await cluster.gathered(cluster.members)
  await cluster.restartNode('n2', 'SIGTERM')
  const holders = (await Array.fromAsync(rival.locks({}))).filter(
    ({ resource }) => resource.name === 'stopped',
  )
  expect([lock.held, holders.map(({ token }) => token)]).toEqual([true, [lock.token]])
})

test('a busy program loses no lock and no call when its node is killed three times', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  await using program = await cluster.connect()
  await using rival = await cluster.connect(2)
  const inside = new Set<string>()
  let isOver = false
  const work = async (client: Cluster, name: string): Promise<number> => {
    let [turns, lastToken] = [0, 0n]
    for (; !isOver; turns += 1) {
      await using lock = await client.lockspace(SPACE).acquire(name)
      expect([inside.has(name), lock.token > lastToken]).toEqual([false, true])
      inside.add(name)
      lastToken = lock.token
      await delay(Math.random() * 100)
      if (turns % 3 === 0) await lock.convert('PW')
      expect(lock.held).toBe(true)
      inside.delete(name)
    }
    return turns
  }
  const workers = Promise.allSettled([
    ...Array.from({ length: 40 }, (_, at) => work(program, `job-${at % 30}`)),
    ...Array.from({ length: 5 }, (_, at) => work(rival, `job-${at}`)),
  ])
  for (let kills = 0; kills < 3; kills += 1) {
    await delay(1_000)
    await cluster.restartNode(program.node ?? '', 'SIGKILL')
  }
  isOver = true
  // A worker that fails stays inside, so the later ones fail, too. All reasons show which came first.
  const outcomes = await workers
  expect(outcomes.flatMap(({ reason }) => reason?.stack ?? [])).toEqual([])
  expect(outcomes.filter(({ value }) => value <= 1)).toEqual([])
})

test('50,000 locks survive a cut connection', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  using tunnel = await Tunnel.open(cluster.addressOf('n1'))
  await using program = await connect([tunnel.address, ...cluster.addresses], cluster.login)
  await using rival = await cluster.connect(2)
  const expectKept = await holdAgainst(program, rival, 50_000)
  expect(tunnel.cut()).toBeGreaterThan(0)
  await delay(4_000)
  await expectKept()
})

test('50,000 locks survive the death of their node', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  await using program = await cluster.connect()
  await using rival = await cluster.connect(2)
  const expectKept = await holdAgainst(program, rival, 50_000)
  await cluster.endNode(program.node, 'SIGKILL')
  await cluster.gathered(['n2', 'n3'])
  await expectKept()
})

test('locks survive a node that hangs', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  await using program = await cluster.connect()
  await using rival = await cluster.connect(2)
  const expectKept = await holdAgainst(program, rival)
  cluster.nodes.get('n1')?.kill('SIGSTOP')
  await cluster.gathered(['n2', 'n3'])
  cluster.nodes.get('n1')?.kill('SIGCONT')
  await expectKept()
})

test('locks survive when two of five nodes are killed at once', async () => {
  await using cluster = await launchPlayCluster({ nodes: 5 })
  await using program = await cluster.connect()
  await using rival = await cluster.connect(4)
  const expectKept = await holdAgainst(program, rival)
  await Promise.all([cluster.endNode('n1', 'SIGKILL'), cluster.endNode('n2', 'SIGKILL')])
  await cluster.gathered(['n3', 'n4', 'n5'])
  await expectKept()
})

test('locks survive when their node is killed, and a second later the next one', async () => {
  await using cluster = await launchPlayCluster({ nodes: 5 })
  await using program = await cluster.connect()
  await using rival = await cluster.connect(4)
  const expectKept = await holdAgainst(program, rival)
  await cluster.endNode('n1', 'SIGKILL')
  await delay(1_000)
  const { node: next } = await program.status()
  await cluster.endNode(next, 'SIGKILL')
  await cluster.gathered(['n2', 'n3', 'n4', 'n5'].filter((name) => name !== next))
  await expectKept()
})

test('the crash of a node that is alone spares all locks with a session timeout', async () => {
  await using cluster = await launchPlayCluster({ nodes: 1, flags: ['--session-timeout-ms=10000'] })
  await using without = await cluster.connect(0, { sessionTimeoutMs: 0 })
  await using plain = await cluster.connect()
  await using other = await cluster.connect()
  const locks = await Promise.all(
    [without, plain, other].map((one, at) => one.lockspace(SPACE).acquire(`lock-${at}`)),
  )
  // A slow disk may have the sessions only after their grants.
  await delay(1_000)
  // The second crash shows that the next start keeps the list.
  for (const pauseMs of [0, 2_000]) {
    await delay(pauseMs)
    await crashAll(cluster)
    await using rival = await cluster.connect()
    await rival.lockspace(SPACE).request('lock-0', () => undefined)
    expect(locks.map(({ held }) => held)).toEqual([false, true, true])
    for (const name of ['lock-1', 'lock-2'])
      expect(await rival.lockspace(SPACE).tryAcquire(name)).toBeUndefined()
  }
})

test('with the session timeout, locks survive the crash of all nodes', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3, flags: ['--session-timeout-ms=10000'] })
  await using program = await cluster.connect()
  await using rival = await cluster.connect(2)
  const expectKept = await holdAgainst(program, rival)
  await crashAll(cluster)
  await expectKept()
})

test('without it, the crash of all nodes costs the locks, and safely so', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  await using program = await cluster.connect()
  const locks = await take(program, 10)
  await crashAll(cluster)
  await using rival = await cluster.connect(2)
  for (const lock of locks) {
    const { token } = await rival.lockspace(SPACE).acquire(lock.name)
    expect([lock.held, lock.signal.aborted, token > lock.token]).toEqual([false, true, true])
  }
})
