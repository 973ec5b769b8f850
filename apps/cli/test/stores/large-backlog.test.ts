// @module-tag extended
/** Three embedded replicas under a large backlog, with a CPU limit or a small heap. Each test notes its figures. */
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import getPort from 'get-port'
import { describe, expect, onTestFinished } from 'vitest'
import { needs, newFolder, startPostgres, urlAt } from './servers.ts'
import { spawnReplica } from './start-replica.ts'

const MIB = 2 ** 20
const COMMON = { keepsEvents: true, http: { port: 0 }, clientToken: 'the-token-of-this-test' }
const CGROUPS = existsSync('/sys/fs/cgroup/cpu') ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup'
const POLL = { timeout: 120_000, interval: 250 }

/** Each returns a function that starts the replica with that number. */
async function onPostgres() {
  const [url, folder] = [urlAt((await startPostgres()).port), newFolder()]
  return (_, options, flags) => spawnReplica(url, folder, { ...COMMON, ...options }, flags)
}

/** Returns the port of a proxy that delays each direction. */
async function delayed(port: number, ms: number): Promise<number> {
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port, host: '127.0.0.1', noDelay: true })
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      from.on('data', (bytes) => setTimeout(() => to.write(bytes), ms)).on('error', String)
      from.on('close', () => setTimeout(() => to.destroy(), ms))
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return server.address().port
}

async function onVoters(roundTripMs = 0) {
  const [ports, folder] = [await Promise.all([0, 1, 2].map(() => getPort())), newFolder()]
  const dialed = await Promise.all(
    ports.map((one) => (roundTripMs ? delayed(one, roundTripMs / 2) : one)),
  )
  const all = dialed.map((port, at) => ({ node: `n${at}`, address: `ws://127.0.0.1:${port}` }))
  return (at, options, flags) => {
    const own = { name: `n${at}`, listen: { port: ports[at] }, dataDir: join(folder, `n${at}`) }
    const cluster = { peers: all.toSpliced(at, 1), peerToken: 'the-token-of-the-peers' }
    const settings = { ...COMMON, ...own, ...cluster, advertise: all[at].address, ...options }
    return spawnReplica('', folder, { ...settings, quickStart: undefined }, flags)
  }
}

const read = async ({ ask }, command: string) => JSON.parse(await ask(`${command} now`))
const sum = (values: number[]) => values.reduce((a, b) => a + b, 0)

/** Returns the first refusal, if any. */
async function fill({ ask }, command: string, count: number, stem = 'order') {
  for (let from = 0; from < count; from += 5_000) {
    const names = Array.from({ length: 5_000 }, (_, at) => `${stem}-${from + at}`)
    const refusal = /\w+Error/.exec(await ask(`${command} ${names.join(' ')}`))?.[0]
    if (refusal !== undefined) return refusal
  }
  return undefined
}

async function holdOneEach(replicas) {
  const answers = await Promise.all(replicas.map(({ ask, pid }) => ask(`hold of-${pid}`)))
  expect(new Set(answers)).toEqual(new Set(['true']))
}

async function expectNoHarm(replicas) {
  for (const replica of replicas) {
    const events = await read(replica, 'events')
    const isHarm = ({ kind, reason }) => kind === 'authority-lost' || /evicted/.test(reason)
    expect(events.filter(isHarm)).toEqual([])
    expect(await replica.ask(`holds of-${replica.pid}`)).toBe('true')
  }
}

function limitToAQuarterCore({ pid }) {
  const group = join(CGROUPS, `holdfast-test-${pid}`)
  mkdirSync(group)
  onTestFinished(() => {
    for (const left of readFileSync(join(group, 'cgroup.procs'), 'utf8').match(/\d+/g) ?? [])
      writeFileSync(join(CGROUPS, 'cgroup.procs'), left)
    rmdirSync(group)
  })
  const limit = existsSync(join(group, 'cpu.max')) ? 'cpu.max' : 'cpu.cfs_quota_us'
  writeFileSync(join(group, limit), '25000')
  writeFileSync(join(group, 'cgroup.procs'), String(pid))
}

describe.each([
  ['PostgreSQL', ['initdb'], onPostgres],
  ['voters', [], onVoters],
])('on %s', (_, programs, startCluster) => {
  needs(...programs).for([
    ['tickets', 'give', 100_000, 160],
    ['markers', 'mark', 50_000, 350],
    ['persistent locks', 'keep', 50_000, 350],
    ['locks that a program leaves behind', 'persist', 50_000, 350],
    ['tickets with values', 'gift', 100_000, 250],
    ['orphans with values', 'write', 50_000, 350],
  ])(
    'with a quarter of a core each, replacing a replica moves the %s once (needs root)',
    async ([, command, count, bytesEach], { annotate, skip }) => {
      skip(process.getuid() !== 0, 'only root may limit the CPU')
      const start = await startCluster()
      const replicas = [0, 1, 2].map((at) => start(at))
      await holdOneEach(replicas)
      expect(await fill(replicas[1], command, count)).toBeUndefined()
      // The names of the backlog retire, and the last voters get their votes.
      await delay(12_000)
      // The first `fetch` compiles its library, which is no work of a node.
      for (const replica of replicas) await read(replica, 'usage')
      for (const replica of replicas) limitToAQuarterCore(replica)
      for (const at of [0, 1, 2]) {
        const others = replicas.toSpliced(at, 1)
        const before = await Promise.all(others.map((one) => read(one, 'usage')))
        const since = performance.now()
        await replicas[at].stop('SIGTERM')
        replicas[at] = start(at)
        limitToAQuarterCore(replicas[at])
        await holdOneEach([replicas[at]])
        for (const { ask } of replicas) expect(await ask('pass after')).toBe('true')
        const seconds = (performance.now() - since) / 1_000
        const after = await Promise.all([...others, replicas[at]].map((one) => read(one, 'usage')))
        const grown = (of) => after.map((one, index) => one[of] - (before[index]?.[of] ?? 0))
        const [bytes, cpu] = [sum(grown('received')), grown('cpuMs').map(Math.round)]
        await annotate(`${(bytes / 1e6).toFixed(1)} MB, ${seconds.toFixed(1)} s, CPU ${cpu} ms`)
        await expectNoHarm(others)
        expect(after.map(({ entries }) => entries)).toEqual([count, count, count])
        expect.soft(bytes).toBeLessThan(1.25 * count * bytesEach)
      }
    },
  )

  const SMALL = ['--max-old-space-size=128', '--max-semi-space-size=16', '--expose-gc']
  /** Half of the 48 MiB that such a heap has for a backlog. */
  const SHARE_BYTES = 24 * MIB

  needs(...programs).for([
    ['tickets', 'give', 'LockRefusedError'],
    ['shared tickets', 'share', 'LockRefusedError'],
    ['markers', 'mark', 'LockRefusedError'],
    ['persistent locks', 'keep', 'LockQuotaError'],
  ])('the smallest heap limits the %s of others', async ([, command, error], { annotate }) => {
    const start = await startCluster()
    const replicas = [start(0, { thread: false }, SMALL), start(1), start(2)]
    const [small, giver] = replicas
    await holdOneEach(replicas)
    const before = await read(small, 'usage')
    expect(await fill(giver, command, 200_000)).toBe(error)
    if (command === 'give')
      expect(await read(giver, 'refusal')).toMatch(/no room for more tickets.* the 48 MiB .* node /)
    await expectNoHarm(replicas)
    // The small one takes over names.
    await giver.stop('SIGTERM')
    await delay(12_000)
    const { heap, entries } = await read(small, 'usage')
    await annotate(`${entries} entries, ${Math.round((heap - before.heap) / entries)} bytes each`)
    expect(heap - before.heap).toBeLessThan(SHARE_BYTES)
  })

  needs(...programs)('a replica that is too small says so, and harms nobody', async () => {
    const start = await startCluster()
    const replicas = [0, 1, 2].map((at) => start(at))
    await holdOneEach(replicas)
    expect(await fill(replicas[0], 'give', 100_000)).toBeUndefined()
    await replicas.pop().stop('SIGTERM')
    const small = start(2, { keepsEvents: false }, SMALL)
    const complaint = /tickets, markers and persistent locks need .*--max-old-space-size/
    await expect.poll(small.stderr, POLL).toMatch(complaint)
    for (const { ask } of replicas) expect(await ask('pass after')).toBe('true')
    await expectNoHarm(replicas)
  })
})

needs()(
  'voters 30 ms apart move a log of 7 MB, and never miss a voter that answers',
  async ({ annotate }) => {
    const start = await onVoters(30)
    let replicas = [0, 1, 2].map((at) => start(at))
    const timed = async (what: string, replica, line: string) => {
      const since = performance.now()
      expect(await replica.ask(line)).toBe('true')
      await annotate(`${what}: ${Math.round(performance.now() - since)} ms`)
    }
    await holdOneEach(replicas)
    await delay(12_000)
    await replicas[2].stop('SIGTERM')
    expect(await fill(replicas[0], 'give', 20_000, 'n'.repeat(200))).toBeUndefined()
    await timed('runOnce', replicas[1], 'run first')
    // The third voter has missed all of it, and is needed for the quorum.
    for (const one of replicas.slice(0, 2)) await one.stop('SIGKILL')
    replicas = [1, 2].map((at) => start(at))
    await timed('the first runOnce after the start of two', replicas[1], 'run second')
    replicas.push(start(0))
    await holdOneEach([replicas[2]])
    await replicas[0].stop('SIGTERM')
    await timed('runOnce after the primary has left', replicas[1], 'run third')
    for (const replica of replicas.slice(1)) {
      expect((await read(replica, 'usage')).entries).toBe(20_003)
      const kinds = (await read(replica, 'events')).map(({ kind }) => kind)
      expect(kinds).not.toContain('awaiting-voters')
    }
  },
)
