/**
 * The manual's steps from 0.2.0 and 0.3.0, on real processes, while programs of both releases use the cluster.
 * Most trials have the default timing, so they need an otherwise idle machine.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { KUBERNETES_PROGRAMS, KubernetesServer } from '@holdfast/servers'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished } from 'vitest'
import { needs, newFolder, startEtcdCluster, startPostgres, urlAt } from '../stores/servers.ts'
import { isOnDemand, SOURCE, watch } from '../support/running.ts'
import { checkOut, hasCommit, REPOSITORY } from './checkout.ts'

const token = 'a-token-for-the-clients'
const peerToken = 'a-token-for-the-nodes'
const addressOf = (port: number) => `ws://127.0.0.1:${port}`
const locksOf = (name: string) => Array.from({ length: 20 }, (_, at) => `of-${name}/${at}`)

function start(file: string, args: readonly string[], variables = {}, ipc = []) {
  const env = { ...process.env, HOLDFAST_CLIENT_TOKEN: token, ...variables }
  const options = { env, stdio: ['ignore', 'pipe', 'pipe', ...ipc], serialization: 'advanced' }
  const running = watch(spawn(process.execPath, [SOURCE, file, ...args], options))
  onTestFinished(() => void running.child.kill('SIGKILL'))
  return running
}

const run = (port: number, ...args: string[]) =>
  start(join(REPOSITORY, 'apps/cli/src/main.ts'), [...args, '--address', addressOf(port)]).ended

async function holdfast(port: number, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(port, ...args)
  expect(code, stderr).toBe(0)
  return stdout
}

async function startProgram(trial, settings) {
  const file = join(import.meta.dirname, 'program.ts')
  const { child, said, ended } = start(file, [JSON.stringify({ token, ...settings })], {}, ['ipc'])
  child.on('message', ({ hold, note, answer }) => {
    if (hold) trial.holds.push(hold)
    else if (note) trial.note(note)
    else child.emit('answer', answer)
  })
  void ended.then(
    ({ code, stderr }) => code && trial.fail(new Error(`${settings.name}: ${stderr}`)),
  )
  const call = async (...message) => child.send(message) && (await once(child, 'answer'))[0]
  await said('loaded')
  await call('start')
  await call('hold', locksOf(settings.name))
  return {
    name: settings.name,
    child,
    call,
    stop: () => call('stop').then(() => child.disconnect()),
  }
}

const NODES = {
  async daemons(trial, checkout: string, { port, peers, ...settings }) {
    const flags = Object.entries({
      ...settings,
      ...(peers && { peers: peers.map(({ node, address }) => `${node}=${address}`) }),
      port,
      httpPort: await getPort(),
    }).map(([key, value]) => `--${key.replace(/[A-Z]/, '-$&').toLowerCase()}=${value}`)
    const main = join(checkout, 'apps/cli/src/main.ts')
    const variables = peers && { HOLDFAST_PEER_TOKEN: peerToken }
    const { child, said, ended } = start(main, ['node', ...flags], variables)
    child.stdout.on('data', (lines) => trial?.note(String(lines).trim()))
    await said('has recovered').catch(async (cause) => {
      throw new Error((await ended).stdout, { cause })
    })
    return { stop: async () => expect(child.kill() && (await ended)).toMatchObject({ code: 0 }) }
  },
  replicas(trial, checkout: string, { port, ...settings }) {
    const tokens = { clientToken: token, ...(settings.peers && { peerToken }) }
    const node = { ...settings, ...tokens, listen: { host: '127.0.0.1', port } }
    trial.replicas += 1
    return startProgram(trial, { checkout, name: `replica-${trial.replicas}`, node })
  },
}

async function from020({ nodes, ports: [port], restart, work, trial }): Promise<void> {
  for (const at of nodes.keys()) await restart(at)
  await work()
  // 0.2.0 invalidates a value if a writer's request is in flight when its master leaves. The bytes stay.
  trial.validFrom = process.hrtime.bigint()
  expect(await holdfast(port, 'timing')).toContain('rho=0.01')
  await holdfast(port, 'timing', 'rho=0.05')
  await restart(0)
  expect(await holdfast(port, 'timing')).not.toContain('rho=0.01')
}

async function from030({ nodes, ports, restart, work, released, current }): Promise<void> {
  const [port] = ports
  const adopt = ['timing', 'sessionTimeoutMs=10000']
  const last = nodes.length - 1
  for (let at = 0; at < last; at += 1) await restart(at)
  // The last old node is named whichever node is asked.
  const { node } = JSON.parse(await holdfast(ports[last], 'members', '--json'))
  for (const asked of [port, ports[last]]) {
    const { code, stderr } = await run(asked, ...adopt)
    expect([code, stderr]).toEqual([64, expect.stringContaining(`${node} runs`)])
  }
  await restart(last, released)
  await restart(last)
  await restart(0, released)
  await restart(0)
  const before = (await holdfast(port, 'timing')).trim()
  expect(before).not.toContain('sessionTimeoutMs')

  await holdfast(port, ...adopt)
  await restart(0)
  expect(await holdfast(port, 'timing')).toBe(`${before} sessionTimeoutMs=10000\n`)
  await work()
  current.child.kill('SIGSTOP')
  await delay(6_000)
  current.child.kill('SIGCONT')
  await work()

  await holdfast(port, 'timing', 'sessionTimeoutMs=0')
  await delay(15_000)
  // All nodes, so that each program has to fail over to an old one.
  for (const at of [...nodes.keys()].reverse()) await restart(at, released)
}

async function upgrade(trial, { released, steps }, startNode, settings): Promise<void> {
  const nodes = await Promise.all(settings.map((one) => startNode(trial, released, one)))
  const addresses = settings.map(({ port }) => addressOf(port))
  const client = (name: string, checkout: string) =>
    startProgram(trial, { name, checkout, addresses })
  const [old, current] = [await client('old', released), await client('new', REPOSITORY)]
  await old.call('wait', locksOf('new'))
  await current.call('wait', locksOf('old'))
  /** Waits until both clients have had many more locks. */
  const work = async () => {
    const from = trial.holds.length
    const turns = (name) => trial.holds.slice(from).filter(({ by }) => by === name).length
    await expect.poll(() => Math.min(turns('old'), turns('new'))).toBeGreaterThan(40)
  }
  const tickets = []
  let redeemed = 0
  const redeemAll = async () => {
    for (; redeemed < tickets.length; redeemed += 1)
      await (redeemed % 3 ? current : old).call('redeem', tickets[redeemed])
  }
  const restart = async (at: number, checkout = REPOSITORY) => {
    const replicas = nodes.filter((node) => node.call)
    for (const giver of [old, current, ...replicas]) {
      const resource = `ticket/${tickets.length}`
      tickets.push({ resource, ticket: await giver.call('handOver', resource) })
      await old.call('wait', [resource])
    }
    for (const { name } of replicas) await current.call('wait', locksOf(name))
    // The manual asks for this before a single node rolls back.
    if (nodes.length === 1 && checkout === released) await redeemAll()
    await work()
    trial.note(`node ${at} stops`)
    await nodes[at].stop()
    nodes[at] = await startNode(trial, checkout, settings[at])
    trial.note(`node ${at} is back`)
  }

  const ports = settings.map(({ port }) => port)
  await steps({ nodes, ports, restart, work, released, current, trial })
  await work()

  await redeemAll()
  const programs = [old, current, ...nodes.filter((node) => node.call)]
  await Promise.all(programs.map(({ call }) => call('finish')))
  expect(trial.holds.filter(({ isInvalid, from }) => isInvalid && from > trial.validFrom)).toEqual(
    [],
  )
}

/** The holds of a name follow each other, with rising tokens, and each reads the value that the last one wrote. */
function check(holds): void {
  const last = new Map()
  const faults = []
  for (const hold of holds.toSorted((one, other) => Number(one.from - other.from))) {
    const before = last.get(hold.resource) ?? { to: 0n, token: -1n, count: -1n }
    last.set(hold.resource, hold)
    if (hold.from < before.to) faults.push(['two holders', before, hold])
    if (!(hold.token > before.token)) faults.push(['falling token', before, hold])
    if (hold.resource === 'count' && hold.count !== before.count + 1n)
      faults.push(['lost value', before, hold])
  }
  expect(faults.slice(0, 3)).toEqual([])
  expect(last.get('count').count).toBeGreaterThan(0n)
}

needs().each([{ from: 1n }, { token: 5n }, { count: 2n }])('the check notices %o', (fault) => {
  const first = { resource: 'count', from: 0n, to: 2n, token: 5n, count: 0n }
  const second = { resource: 'count', from: 3n, to: 4n, token: 6n, count: 1n }
  check([first, second])
  expect(() => check([first, { ...second, ...fault }])).toThrow()
})

const newPorts = (length: number) => Promise.all(Array.from({ length }, () => getPort()))
const onStore = async (store: string, more = {}) =>
  (await newPorts(3)).map((port) => ({ port, store, ...more }))

async function voters() {
  const ports = await newPorts(3)
  const all = ports.map((port, at) => ({ node: `n${at}`, address: addressOf(port) }))
  return ports.map((port, at) => {
    const peers = all.toSpliced(at, 1)
    return { port, name: `n${at}`, dataDir: join(newFolder(), 'data'), peers, timing: 'default' }
  })
}

/** A Role of 0.3.0 permits only the first Secret. */
async function onKubernetes(secrets: string) {
  const server = await KubernetesServer.start()
  onTestFinished(() => server.stop())
  server.kubectl('create namespace shop')
  for (const object of [
    'serviceaccount holdfast',
    `role holdfast --verb=get,patch,create --resource=secrets ${secrets.replace(/\S+/g, '--resource-name=$&')}`,
    'rolebinding holdfast --role=holdfast --serviceaccount=shop:holdfast',
  ])
    server.kubectl(`-n shop create ${object}`)
  const serviceAccountDir = await server.writeServiceAccount('shop', 'holdfast')
  return onStore(`kubernetes:?${new URLSearchParams({ server: server.url, serviceAccountDir })}`)
}

const RELEASES = [
  { version: '0.2.0', commit: '70b42f09', steps: from020 },
  { version: '0.3.0', commit: '1a3c78a2', steps: from030 },
]

describe.runIf(isOnDemand && RELEASES.every(({ commit }) => hasCommit(commit))).each(RELEASES)(
  'from $version; skipped without the history, or the store',
  ({ version, commit, steps }) => {
    let released: string
    beforeAll(() => {
      released = checkOut(commit)
    })
    afterAll(() => rmSync(released, { recursive: true }))

    const trialOf =
      (startNode, settings) =>
      async ({ annotate, onTestFailed }) => {
        const failure = Promise.withResolvers()
        const notes = []
        const note = (text: string) => notes.push(`${new Date().toJSON().slice(11, 23)} ${text}`)
        onTestFailed(() => console.error(notes.slice(-100).join('\n')))
        const trial = { holds: [], note, replicas: 0, validFrom: 0n, fail: failure.reject }
        await Promise.race([
          upgrade(trial, { released, steps }, startNode, await settings()),
          failure.promise,
        ])
        check(trial.holds)
        await annotate(`${trial.holds.length} holds`)
      }
    const sqlite = () => onStore(`sqlite:${join(newFolder(), 'holdfast.db')}`)
    const postgres = async () => onStore(urlAt((await startPostgres()).port))
    const etcd = async () => onStore((await startEtcdCluster(['e1'])).url, { timing: 'wan' })
    const alone = async () => [
      { port: await getPort(), name: 'n0', dataDir: join(newFolder(), 'data') },
    ]

    for (const [kind, startNode] of Object.entries(NODES)) {
      needs()(`${kind} as voters`, trialOf(startNode, voters))
      needs()(`${kind} on SQLite`, trialOf(startNode, sqlite))
      needs('initdb')(`${kind} on PostgreSQL`, trialOf(startNode, postgres))
      needs('etcd', 'openssl')(`${kind} on etcd`, trialOf(startNode, etcd))
    }
    if (version !== '0.2.0') {
      const newRole = () => onKubernetes('holdfast holdfast.tickets')
      const oldRole = () => onKubernetes('holdfast')
      needs(...KUBERNETES_PROGRAMS)('daemons on Kubernetes', trialOf(NODES.daemons, newRole))
      needs(...KUBERNETES_PROGRAMS)('replicas on Kubernetes', trialOf(NODES.replicas, oldRole))
    }
    needs()('a single daemon', trialOf(NODES.daemons, alone))

    const startDaemon = (checkout: string, settings) => NODES.daemons(undefined, checkout, settings)
    needs().each([0, 2])(
      'a bootstrap with the old voter n%i has no session timeout',
      async (old) => {
        const settings = (await voters()).map(({ timing: _, ...one }) => one)
        await Promise.all(
          settings.map((one, at) => startDaemon(at === old ? released : REPOSITORY, one)),
        )
        expect(await holdfast(settings[1].port, 'timing')).not.toContain('sessionTimeoutMs')
      },
    )

    needs()('an old node refuses a store with a session timeout, also a vacant one', async () => {
      const [first, second] = await sqlite()
      const node = await startDaemon(REPOSITORY, first)
      expect(await holdfast(first.port, 'timing')).toBe('default sessionTimeoutMs=10000\n')
      await expect(startDaemon(released, second)).rejects.toThrow('speaks version 3')
      await node.stop()
      await expect(startDaemon(released, second)).rejects.toThrow('has format 2')
    })
  },
)
