// @module-tag slow
/** Kubernetes as the store, on a real API server and with the Role of the adapter's README. */
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { KUBERNETES_PROGRAMS, KubernetesServer } from '@holdfast/servers'
import { describeStore } from '@holdfast/store/conformance'
import { kubernetes } from '@holdfast/store-kubernetes'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { isOnDemand } from '../support/running.ts'
import { programOf, sourceOf } from './programs.ts'
import { find } from './servers.ts'

const readme = readFileSync(new URL(sourceOf('packages/store-kubernetes/README.md')), 'utf8')
const ROLE = /```yaml\n([^`]*)/.exec(readme)[1]
const EMPTY = '{"apiVersion":"v1","kind":"Secret","metadata":{"name":"holdfast"}}'
const { signal } = new AbortController()
const [first, second] = ['a1', 'b2'].map((stamp) => ({ stamp, text: '{}' }))
let server: KubernetesServer

async function namespaceOf(name: string, manifest = ROLE) {
  const kubectl = (line: string, input = '') => server.kubectl(`-n ${name} ${line}`, input)
  kubectl(`create namespace ${name}`)
  kubectl('create --validate=false -f -', manifest)
  const serviceAccountDir = await server.writeServiceAccount(name, 'holdfast')
  const options = { server: server.url, serviceAccountDir }
  const url = `kubernetes:?${new URLSearchParams(options)}`
  return { kubectl, options, url, store: kubernetes(options) }
}

describe.runIf(isOnDemand && KUBERNETES_PROGRAMS.every(find))(
  `on demand, and skipped without ${KUBERNETES_PROGRAMS.join(', ')}`,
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
    kubectl('delete serviceaccount holdfast')
    kubectl('create serviceaccount holdfast')
    await expect.poll(() => store.read('c', signal).catch(String), { interval: 500 }).toMatch('401')
    await server.writeServiceAccount('few', 'holdfast')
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
    const [data, backup] = ['etcd', 'backup'].map((name) => join(server.folder, name))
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
