// @module-tag extended
/** Kubernetes as the store, on a real API server and with the Role of the adapter's README. */
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { KUBERNETES_PROGRAMS, KubernetesServer } from '@holdfast/servers'
import { describeStore } from '@holdfast/store/conformance'
import { kubernetes } from '@holdfast/store-kubernetes'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { programOf, sourceOf } from './programs.ts'
import { find, newFolder } from './servers.ts'
import { startReplica } from './start-replica.ts'

const readme = readFileSync(new URL(sourceOf('packages/store-kubernetes/README.md')), 'utf8')
const ROLE = /```yaml\n([^`]*)/.exec(readme)[1]
const NARROW_ROLE = ROLE.replace(', holdfast.tickets', '')
const EMPTY = '{"apiVersion":"v1","kind":"Secret","metadata":{"name":"holdfast"}}'
const { signal } = new AbortController()
const [first, second] = ['a1', 'b2'].map((stamp) => ({ stamp, text: '{}' }))
const PATIENCE = { timeout: 120_000, interval: 500 }
let server: KubernetesServer

async function namespaceOf(name: string, manifest = ROLE) {
  const kubectl = (line: string, input = '') => server.kubectl(`-n ${name} ${line}`, input)
  kubectl(`create namespace ${name}`)
  kubectl('create --validate=false -f -', manifest)
  const serviceAccountDir = await server.writeServiceAccount(name, 'embedded-locks')
  const options = { server: server.url, serviceAccountDir }
  const url = `kubernetes:?${new URLSearchParams(options)}`
  return { kubectl, options, url, store: kubernetes(options) }
}

describe.runIf(KUBERNETES_PROGRAMS.every(find))(
  `skipped without ${KUBERNETES_PROGRAMS.join(', ')}`,
  () => {
    let url: string
    beforeAll(async () => {
      server = await KubernetesServer.start()
      url = (await namespaceOf('kit')).url
    })
    afterAll(() => server?.stop())
    describeStore('the conformance kit', {
      open: () => kubernetes(url),
      async crash() {
        await server.kill('etcd')
        await server.restart()
      },
      async freeze() {
        server.signal('SIGSTOP')
        return () => server.signal('SIGCONT')
      },
    })
    describe('permissions', describePermissions)
    describe('the Secret', describeSecret)
    describe('nodes', describeNodes)
    describe('tickets', describeTickets)
    test('tickets pass between members with different Roles', passBetweenRoles)
  },
)

function describePermissions() {
  test.each([
    ['get', 'patch, create'],
    ['patch', 'get, create'],
    ['create', 'get, patch'],
  ])('the refusal for a lack of %s has commands that grant it', async (verb, rest) => {
    const { store } = await namespaceOf(`no-${verb}`, ROLE.replace('get, patch, create', rest))
    const refusal = await store.check('c', signal).catch(String)
    expect(refusal).toContain(`StoreSetupError: the service account may not ${verb}`)
    for (const line of refusal.match(/(?<=kubectl )[^&]+/g)) server.kubectl(line)
    await expect.poll(() => store.swap('c', undefined, first, signal)).toBe(true)
  })

  test('an empty Secret needs no create, and a new token replaces a revoked one', async () => {
    const { store, kubectl } = await namespaceOf(
      'few',
      `${ROLE.replace(', create', '')}---\n${EMPTY}`,
    )
    await store.check('c', signal)
    kubectl('delete serviceaccount embedded-locks')
    kubectl('create serviceaccount embedded-locks')
    await expect.poll(() => store.read('c', signal).catch(String), { interval: 500 }).toMatch('401')
    await server.writeServiceAccount('few', 'embedded-locks')
    expect(await store.swap('c', undefined, first, signal)).toBe(true)
  })
}

function describeSecret() {
  test('the record and the edits of others leave each other alone', async () => {
    const { store, kubectl } = await namespaceOf('edits')
    await store.swap('c', undefined, first, signal)
    // The last one is a rival that creates the Secret too late.
    for (const how of ['', '--server-side', '--server-side --field-manager=holdfast-create']) {
      kubectl(`apply --validate=false ${how} -f -`, EMPTY)
      expect(await store.read('c', signal), how).toEqual(first)
    }
    kubectl('label secret holdfast team=shop')
    kubectl('annotate secret holdfast note=kept')
    expect(await store.swap('c', first.stamp, second, signal)).toBe(true)
    expect(JSON.parse(kubectl('get secret holdfast -o json')).metadata).toMatchObject({
      labels: { team: 'shop' },
      annotations: { note: 'kept' },
    })
  })

  test('a Secret from a backup has a new timeline, and holds at most 1 MiB', async () => {
    const { store, kubectl } = await namespaceOf('backup')
    await store.swap('c', undefined, first, signal)
    const { id: timeline } = await store.timeline(signal)
    kubectl('replace --force --validate=false -f -', kubectl('get secret holdfast -o json'))
    expect(await store.read('c', signal)).toEqual(first)
    expect(await store.swap('c', first.stamp, { ...second, timeline }, signal)).toBe(false)
    const huge = { ...second, text: 'x'.repeat(2 ** 20) }
    await expect(store.swap('c', first.stamp, huge, signal)).rejects.toThrow('exceed 1 MiB')
  })

  test('after a restore of etcd, only the restored stamp wins', async () => {
    const { store } = await namespaceOf('restore')
    const [data, backup] = ['default.etcd', 'backup'].map((name) => join(server.folder, name))
    const offline = async (work: () => void) => {
      await server.kill()
      await server.kill('etcd')
      work()
      await server.resume()
    }
    await store.swap('c', undefined, first, signal)
    await offline(() => cpSync(data, backup, { recursive: true }))
    expect(await store.swap('c', first.stamp, second, signal)).toBe(true)
    await offline(() => rmSync(data, { recursive: true }) ?? renameSync(backup, data))
    const third = { stamp: 'c3', text: '{}' }
    expect(await store.swap('c', second.stamp, third, signal)).toBe(false)
    expect(await store.swap('c', first.stamp, third, signal)).toBe(true)
  })
}

function describeNodes() {
  test('embed, the daemon and joinCluster share a Secret, with an outage time of 60 s', async () => {
    const { url, store } = await namespaceOf('nodes')
    const replica = programOf(`
      import { embed } from 'holdfast/node'
      import { kubernetes } from 'holdfast/store-kubernetes'
      import { joinCluster } from '${sourceOf('packages/join-cluster/src/index.ts')}'
      const options = { store: kubernetes('${url}'), listen: { port: 0 }, quickStart: true }
      const onEvent = ({ kind }) => kind === 'no-thread' && console.log(kind)
      const cluster = await embed({ ...options, name: 'replica', timing: 'wan', onEvent })
      await cluster.lockspace('shop').acquire('job')
      await joinCluster({ ...options, cluster: 'shop', onView() {} })
      console.log('ready')`).start(server.env)
    await replica.said('ready')
    expect(replica.stdout()).toBe('ready\n')
    for (const name of ['holdfast', 'members.shop']) {
      const viewOf = async () => JSON.parse((await store.read(name, signal)).text).view
      await expect.poll(viewOf).toHaveProperty('store.outageMs', 60_000)
    }
    const { start } = programOf(`
      process.argv.push(...process.env.WORDS.split(' '), '--store', '${url}')
      await import('${sourceOf('apps/cli/src/main.ts')}')`)
    await start({ ...server.env, WORDS: 'node --name daemon --port 0 --timing wan' }).said(
      'may act',
    )
    const { stdout } = await start({ ...server.env, WORDS: 'status' }).ended
    for (const part of ['daemon', 'replica', 'kubernetes:nodes/holdfast'])
      expect(stdout).toContain(part)
  })
}

/** What etcd stores at the next keepalive in this namespace. */
async function keepaliveBytes(namespace: string): Promise<number> {
  const prefix = `/registry/secrets/${namespace}`
  const body = JSON.stringify({ key: btoa(`${prefix}/`), range_end: btoa(`${prefix}0`) })
  const range = () =>
    fetch(`http://127.0.0.1:${server.etcdPort}/v3/kv/range`, { method: 'POST', body }).then(
      (reply) => reply.json(),
    )
  const since = Number((await range()).header.revision)
  const written = async () => {
    const news = (await range()).kvs.filter((one) => Number(one.mod_revision) > since)
    const hasRecord = news.some(({ key }) => atob(key) === `${prefix}/holdfast`)
    return hasRecord && news.reduce((sum, { value }) => sum + atob(value).length, 0)
  }
  return await vi.waitUntil(written, PATIENCE)
}

async function withTickets(name: string, role: string, length: number) {
  const { url, kubectl } = await namespaceOf(name, role)
  const folder = newFolder()
  const start = (at = url) => startReplica(at, folder, { timing: 'wan' })
  const replica = await start()
  const names = Array.from({ length }, (_, at) => `order-${at}`)
  const tickets = (await replica.ask(`give ${names.join(' ')}`)).split(' ')
  const apply = (manifest: string) => kubectl('apply --validate=false -f -', manifest)
  return { kubectl, apply, start, replica, tickets }
}

function describeTickets() {
  test('follow a Role that is widened and narrowed, and each works once', async ({ annotate }) => {
    const { apply, start, tickets, ...rest } = await withTickets('roles', NARROW_ROLE, 2_000)
    let { replica } = rest
    for (const [at, role] of [NARROW_ROLE, ROLE, NARROW_ROLE, ROLE].entries()) {
      apply(role)
      const bytes = expect.poll(() => keepaliveBytes('roles'), PATIENCE)
      await (role === ROLE ? bytes.toBeLessThan(8_000) : bytes.toBeGreaterThan(200_000))
      await annotate(`a keepalive stores ${await keepaliveBytes('roles')} bytes`)
      expect(await replica.ask(`redeem ${tickets[at]}`)).toBe(`order-${at}`)
      await replica.stop('SIGKILL')
      replica = await start()
      expect(await replica.ask(`redeem ${tickets[at]} ${tickets[at + 10]}`)).toBe(
        `OrphanNotFoundError order-${at + 10}`,
      )
    }
  })

  test('outlast the deletion of either Secret, and do not return with a backup', async () => {
    const { kubectl, start, replica, tickets } = await withTickets('losses', ROLE, 3)
    for (const name of ['holdfast.tickets', 'holdfast']) {
      kubectl(`delete secret ${name} --wait=false`)
      await expect
        .poll(() => server.get(`/api/v1/namespaces/losses/secrets/${name}`), PATIENCE)
        .toContain('record.holdfast.tickets')
      expect(await replica.ask('pass other')).toBe('true')
    }
    await replica.stop('SIGTERM')
    const next = await start()
    const backup = kubectl('get secret holdfast.tickets -o json')
    expect(await next.ask(`redeem ${tickets[0]}`)).toBe('order-0')
    await next.stop('SIGKILL')
    kubectl('replace --force --validate=false -f -', backup)
    expect(await (await start()).ask(`redeem ${tickets[0]}`)).toBe('OrphanNotFoundError')
  })

  test('wait for a Role that was narrowed while no node ran', async () => {
    const { apply, start, replica, tickets } = await withTickets('stopped', ROLE, 1)
    await replica.stop('SIGTERM')
    apply(NARROW_ROLE)
    const refused = await start()
    expect(await refused.ask('try order-0')).toMatch(/Error$/)
    await refused.stop('SIGKILL')
    apply(ROLE)
    expect(await (await start()).ask(`redeem ${tickets[0]}`)).toBe('order-0')
  })
}

async function passBetweenRoles() {
  const { kubectl, start, tickets, ...rest } = await withTickets('mixed', ROLE, 3)
  kubectl('create serviceaccount narrow')
  kubectl('create role narrow --verb=get,patch --resource=secrets --resource-name=holdfast')
  kubectl('create rolebinding narrow --role=narrow --serviceaccount=mixed:narrow')
  const serviceAccountDir = await server.writeServiceAccount('mixed', 'narrow')
  const narrow = `kubernetes:?${new URLSearchParams({ server: server.url, serviceAccountDir })}`
  let { replica } = rest
  for (const [at, url] of [narrow, undefined].entries()) {
    const next = await start(url)
    await replica.stop('SIGTERM')
    replica = next
    expect(await replica.ask(`redeem ${tickets[at]}`)).toBe(`order-${at}`)
  }
  await replica.stop('SIGKILL')
  const answers = await (await start()).ask(`redeem ${tickets.join(' ')}`)
  expect(answers).toBe('OrphanNotFoundError OrphanNotFoundError order-2')
}
