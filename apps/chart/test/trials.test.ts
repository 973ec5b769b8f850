// @module-tag extended
/** The built image, alone and in imitated pods that a real Helm has installed on a real API server. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { hasPostgres, startPostgres } from '@holdfast/servers'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { startContainer, volumeWith } from './support/container.ts'
import { objectsIn, VARIANTS } from './support/helm.ts'
import { buildImage, type Image } from './support/image.ts'
import {
  createNamespace,
  releasedManifest,
  SERVER_PROGRAMS,
  type Server,
  startServer,
} from './support/namespace.ts'
import { createNetwork } from './support/network.ts'
import { PATIENCE, Pods } from './support/pods.ts'
import { CHECKOUT, DEPLOY, needs, run } from './support/programs.ts'

const programs = [...SERVER_PROGRAMS, 'buildah', 'debootstrap', 'ip', 'curl', 'pgrep', 'python3']
const canRun = needs(programs, { root: true })
let image: Image
let server: Server

beforeAll(async () => {
  if (!canRun) return
  image = await buildImage()
  server = await startServer()
}, 1_800_000)
afterAll(() => server?.stop())

const manifest = (file: string) => readFileSync(join(DEPLOY, file), 'utf8')

async function podsOn(membership: string): Promise<Pods> {
  const namespace = createNamespace(server)
  const database = membership === 'postgres' ? await startPostgres() : undefined
  onTestFinished(() => database?.stop())
  const url = database?.urlOf() ?? `etcd://127.0.0.1:${server.etcdPort}/${namespace.name}`
  namespace.putSecret('holdfast-store', { HOLDFAST_STORE: url })
  const network = await createNetwork([server.env.KUBERNETES_SERVICE_PORT, new URL(url).port])
  return new Pods(namespace, image, network)
}

const HOLDER = `import holdfast, sys
with holdfast.lock("order", timeout=60) as held:
    print(held.token, flush=True)
    sys.stdin.read()
    held.check()`

/** Takes the lock through the sidecar example. `release` fails if the lock was lost. */
async function hold(pods: Pods) {
  const agent = await pods.start(parse(manifest('kubernetes-agent.yaml')), 'billing')
  await agent.ready('startup')
  const env = {
    PATH: process.env['PATH'],
    PYTHONPATH: join(CHECKOUT, 'packages/client-python/src'),
    HOLDFAST_AGENT: join(agent.mounts['/agent'], 'sock'),
  }
  const program = spawn('python3', ['-Bc', HOLDER], { env, stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void program.kill())
  const ended = once(program, 'exit')
  const token = BigInt(String(await Promise.race([once(program.stdout, 'data'), ended])))
  return {
    token,
    async release() {
      expect(await pods.nodes[0].exec('holdfast run -n -E 42 order -- true; echo $?')).toMatch(
        /^42$/m,
      )
      program.stdin.end()
      expect(await ended).toEqual([0, null])
      expect(await agent.delete()).toBe(0)
    },
  }
}

const votesOf = async ({ nodes }: Pods) =>
  JSON.parse(await nodes[0].exec('holdfast members --json')).members.map(({ votes }) => votes)

test.for([
  { user: undefined, tls: false },
  { user: 1_000_680_000, tls: true },
])('the image serves read-only, with user $user and TLS $tls', async ({ user, tls }) => {
  const pem =
    await run(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -
    -subj /CN=n1 -addext subjectAltName=DNS:n1`)
  const secure = {
    HOLDFAST_HOST: '0.0.0.0',
    HOLDFAST_ADVERTISE: 'wss://n1:7400',
    ...Object.fromEntries(['CERT', 'KEY', 'CA'].map((one) => [`HOLDFAST_TLS_${one}`, '/tls/pem'])),
  }
  // Docker gives a new volume the owner and mode of the image's folder.
  const data = volumeWith()
  await run(['cp', '-aT', join(image.root, 'var/lib/holdfast'), data])
  const sandbox = await (await createNetwork()).addSandbox(['n1'])
  const node = startContainer(image, sandbox, {
    user,
    env: { HOLDFAST_NAME: 'n1', HOLDFAST_HTTP_HOST: '0.0.0.0', ...(tls && secure) },
    mounts: {
      '/var/lib/holdfast': data,
      '/tmp': volumeWith({}, 0o777),
      '/tls': volumeWith({ pem }),
    },
  })
  await expect.poll(() => sandbox.get(7_500, '/readyz'), PATIENCE).toBe('ready\n')
  expect(image.user).toMatch(/^[1-9]\d*$/)
  expect(await node.exec('cat /proc/1/status')).toContain(`Uid:\t${user ?? image.user}\t`)
  expect(await node.exec('touch /var/tmp/file || true')).toContain('Read-only file system')
  expect(await node.exec('holdfast status')).toContain('n1')
  expect(await node.exec('holdfast run order -- echo mine')).toBe('mine\n')
  expect(await node.stop('SIGTERM')).toBe(0)
})

test.for(Object.keys(VARIANTS))(
  '%s: a lock outlasts scaling, a rollout and a crash, and a reinstall serves',
  async (membership, { skip }) => {
    skip(membership === 'postgres' && !hasPostgres, 'needs PostgreSQL')
    const pods = await podsOn(membership)
    const install = async (replicas: number) => {
      await pods.namespace.helm('upgrade --install holdfast CHART', {
        ...VARIANTS[membership],
        replicas,
      })
      await pods.scale()
      await expect.poll(() => votesOf(pods), PATIENCE).toHaveLength(replicas)
    }
    await install(3)
    expect(await pods.nodes[1].exec('holdfast status')).toContain('holdfast-2')
    const first = await hold(pods)
    await install(5)
    await install(3)
    await pods.roll()
    await expect.poll(async () => new Set(await votesOf(pods)).size, PATIENCE).toBe(1)
    await pods.nodes[1].delete('SIGKILL')
    await pods.startNode(1)
    await pods.ready()
    await first.release()

    await pods.namespace.helm('uninstall holdfast')
    await pods.scale()
    await install(3)
    expect((await hold(pods)).token).toBeGreaterThan(first.token)
  },
)

test('a survivor keeps its lock while it waits for a takeover, and new pods join it', async () => {
  const pods = await podsOn('kubernetes')
  await pods.namespace.helm('install holdfast CHART')
  await pods.scale()
  const held = await hold(pods)
  await Promise.all([1, 2].map((ordinal) => pods.nodes[ordinal].delete('SIGKILL')))
  await expect.poll(() => pods.nodes[0].probe('readiness'), PATIENCE).toContain('not ready')
  expect(await pods.nodes[0].probe('liveness')).toBe('alive\n')
  for (const ordinal of [1, 2]) await pods.startNode(ordinal)
  await pods.ready()
  await held.release()
})

test('pods with lost disks bootstrap nothing behind a partition, and join afterwards', async () => {
  const pods = await podsOn('voters')
  await pods.namespace.helm('install holdfast CHART', VARIANTS.voters)
  pods.namespace.kubectl('scale statefulset holdfast --replicas=5')
  await pods.scale()
  const held = await hold(pods)
  const lost = [0, 1]
  for (const ordinal of lost) {
    await pods.nodes[ordinal].delete()
    pods.disks.delete(`data-holdfast-${ordinal}`)
    await pods.startNode(ordinal, 'island')
  }
  // Twice the bootstrap wait.
  await sleep(22_000)
  for (const ordinal of lost)
    expect(await pods.nodes[ordinal].probe('readiness')).toContain('not ready')
  // With a vote for a further pod, the cluster could outlive the third disk, whose loss allows a bootstrap.
  const { members } = JSON.parse(await pods.nodes[2].exec('holdfast members --json'))
  expect(members.map(({ votes }) => votes)).toEqual([1, 0, 0])
  for (const ordinal of lost) await pods.nodes[ordinal].heal()
  await pods.ready()
  await expect.poll(() => votesOf(pods), PATIENCE).toEqual([1, 1, 1, 0, 0])
  await held.release()
})

test('a lock outlasts the change from the manifest of 0.2.0', async () => {
  const pods = await podsOn('voters')
  const { helm, kubectl, name } = pods.namespace
  // Only the generated Secrets remain.
  await helm('install holdfast CHART', VARIANTS.voters)
  await helm('uninstall holdfast')
  kubectl(`label namespace ${name} pod-security.kubernetes.io/enforce-`)
  kubectl('apply -f -', await releasedManifest('kubernetes.yaml'))
  await pods.scale()
  const held = await hold(pods)
  kubectl('apply -f -', manifest('kubernetes.yaml'))
  await pods.roll()
  await held.release()
})

test('sidecar nodes form one cluster', async () => {
  const pods = await podsOn('etcd')
  pods.namespace.putSecret('holdfast-client', { HOLDFAST_CLIENT_TOKEN: 'a-token-for-the-clients' })
  const [deployment] = objectsIn(manifest('kubernetes-store.yaml'))
  const both = [await pods.start(deployment, 'shop-a'), await pods.start(deployment, 'shop-b')]
  for (const pod of both) await pod.ready('startup')
  expect(JSON.parse(await both[0].exec('holdfast members --json')).members).toHaveLength(2)
  expect(await both[1].exec('holdfast run order -- echo mine')).toContain('mine\n')
})
