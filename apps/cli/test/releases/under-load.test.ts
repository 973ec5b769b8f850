// @module-tag extended
/**
 * A rolling upgrade from the last release, on real processes, while programs of both releases use the cluster.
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
import { checkOut, hasCommit, LAST_RELEASE, REPOSITORY } from './checkout.ts'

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

async function timingAt(address: string): Promise<string> {
  const main = join(REPOSITORY, 'apps/cli/src/main.ts')
  const { code, stdout, stderr } = await start(main, ['timing', '--address', address]).ended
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
    child.stdout.on('data', (lines) => trial.note(String(lines).trim()))
    await said('has recovered').catch(async (cause) => {
      throw new Error((await ended).stdout, { cause })
    })
    return { stop: async () => expect(child.kill() && (await ended)).toMatchObject({ code: 0 }) }
  },
  replicas(trial, checkout: string, { port, host = '127.0.0.1', ...settings }) {
    const tokens = { clientToken: token, ...(settings.peers && { peerToken }) }
    const node = { ...settings, ...tokens, listen: { host, port } }
    trial.replicas += 1
    return startProgram(trial, { checkout, name: `replica-${trial.replicas}`, node })
  },
}

/** Each node in turn, the first one back and forth again. Then an old program pauses for most of its session timeout. */
async function steps({ nodes, restart, work, released, old, hasTimeout }): Promise<void> {
  await restart(0)
  // The way back ends with the last old node.
  if (nodes.length > 1) await restart(0, released)
  for (const at of nodes.keys()) await restart(at)
  await work()
  if (hasTimeout) {
    old.child.kill('SIGSTOP')
    await delay(5_000)
    old.child.kill('SIGCONT')
    await work()
  }
}

async function upgrade(trial, released: string, startNode, settings): Promise<void> {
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
  const restart = async (at: number, checkout = REPOSITORY) => {
    const replicas = nodes.filter((node) => node.call)
    for (const giver of [old, current, ...replicas]) {
      const resource = `ticket/${tickets.length}`
      tickets.push({ resource, ticket: await giver.call('handOver', resource) })
      await old.call('wait', [resource])
      expect(await giver.call('runOnce', `job-of-${resource}`)).toBe(true)
      await giver.call('orphan', `orphan-of-${resource}`)
    }
    for (const { name } of replicas) await current.call('wait', locksOf(name))
    await work()
    trial.note(`node ${at} stops`)
    await nodes[at].stop()
    nodes[at] = await startNode(trial, checkout, settings[at])
    trial.note(`node ${at} is back`)
  }

  const hasTimeout = (await timingAt(addresses[0])).includes('sessionTimeoutMs')
  await steps({ nodes, restart, work, released, old, hasTimeout })
  await work()

  for (const [at, ticket] of tickets.entries()) {
    const { call } = at % 3 ? current : old
    await call('redeem', ticket)
    await call('adopt', `orphan-of-${ticket.resource}`)
  }
  for (const { resource } of tickets)
    for (const { call } of [old, current])
      expect(await call('runOnce', `job-of-${resource}`), `the marker of ${resource}`).toBe(false)
  const programs = [old, current, ...nodes.filter((node) => node.call)]
  await Promise.all(programs.map(({ call }) => call('finish')))
  expect(trial.holds.filter(({ isInvalid }) => isInvalid)).toEqual([])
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
    return { port, name: `n${at}`, dataDir: join(newFolder(), 'data'), peers }
  })
}

/** A Role may permit only the first Secret. */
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

describe.runIf(isOnDemand && hasCommit(LAST_RELEASE))(
  'from 0.5.0; skipped without the history, or the store',
  () => {
    let released: string
    beforeAll(() => {
      released = checkOut(LAST_RELEASE)
    })
    afterAll(() => rmSync(released, { recursive: true }))

    const trialOf =
      (startNode, settings) =>
      async ({ annotate, onTestFailed }) => {
        const failure = Promise.withResolvers()
        const notes = []
        const note = (text: string) => notes.push(`${new Date().toJSON().slice(11, 23)} ${text}`)
        onTestFailed(() => console.error(notes.slice(-100).join('\n')))
        const trial = { holds: [], note, replicas: 0, fail: failure.reject }
        await Promise.race([upgrade(trial, released, startNode, await settings()), failure.promise])
        check(trial.holds)
        await annotate(`${trial.holds.length} holds`)
      }
    const sqlite = () => onStore(`sqlite:${join(newFolder(), 'holdfast.db')}`)
    // A node takes this short form of 127.0.0.2 for an address that other machines reach.
    const withTls = () => onStore(`sqlite:${join(newFolder(), 'holdfast.db')}`, { host: '127.2' })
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
    needs('ip')('replicas with TLS between them', trialOf(NODES.replicas, withTls))
    const bothSecrets = () => onKubernetes('holdfast holdfast.tickets')
    const oneSecret = () => onKubernetes('holdfast')
    needs(...KUBERNETES_PROGRAMS)('daemons on Kubernetes', trialOf(NODES.daemons, bothSecrets))
    needs(...KUBERNETES_PROGRAMS)('replicas on Kubernetes', trialOf(NODES.replicas, oneSecret))
    needs()('a single daemon', trialOf(NODES.daemons, alone))
  },
)
