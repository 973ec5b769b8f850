// @module-tag extended
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { objectsIn, VARIANTS } from './support/helm.ts'
import {
  createNamespace,
  releasedManifest,
  SERVER_PROGRAMS,
  type Server,
  startServer,
} from './support/namespace.ts'
import { DEPLOY, needs } from './support/programs.ts'

const canRun = needs(SERVER_PROGRAMS)
let server: Server

beforeAll(async () => {
  if (canRun) server = await startServer()
})
afterAll(() => server?.stop())

const manifest = (file: string) => readFileSync(join(DEPLOY, file), 'utf8')
const workloadIn = (text: string) => objectsIn(text).find(({ spec }) => spec.template)

const customized = {
  membership: 'voters',
  replicas: 7,
  voters: { count: 5, onePerMachine: false, storageClassName: 'fast' },
  store: { filesSecret: 'files' },
  listenHost: '::',
  dashboard: { enabled: true },
  imagePullSecrets: [{ name: 'pull' }],
  podSecurityContext: { runAsUser: 1_000_680_000, fsGroup: 1_000_680_000 },
  extraEnv: [{ name: 'HOLDFAST_ACCESS_FILE', value: '/users/users.json' }],
  extraVolumes: [{ name: 'users', secret: { secretName: 'users' } }],
  extraVolumeMounts: [{ name: 'users', mountPath: '/users' }],
  podLabels: { app: 'other', team: 'shop' },
  nodeSelector: { pool: 'locks' },
  tolerations: [{ operator: 'Exists' }],
}

test.each(Object.entries({ ...VARIANTS, customized }))(
  '"restricted" admits the chart: %s',
  async (_, values) => {
    const { helm, admit, statefulSet } = createNamespace(server)
    await helm('install holdfast CHART', values)
    expect(
      admit(await statefulSet()).spec.containers[0].securityContext.readOnlyRootFilesystem,
    ).toBe(true)
  },
)

test('"restricted" admits the agent as a sidecar', () => {
  const { kubectl, admit } = createNamespace(server)
  kubectl('apply -f -', manifest('kubernetes-agent.yaml'))
  expect(admit(workloadIn(manifest('kubernetes-agent.yaml'))).kind).toBe('Pod')
})

test.each(['kubernetes.yaml', 'kubernetes-store.yaml'])(
  '"restricted" refuses %s of 0.2.0, and admits it after an update in place',
  async (file) => {
    const { kubectl, admit } = createNamespace(server)
    const live = () => JSON.parse(kubectl('get statefulsets,deployments -o json')).items[0]
    kubectl('apply -f -', await releasedManifest(file))
    expect(() => admit(live())).toThrow('violates PodSecurity "restricted')
    expect(kubectl('apply -f -', manifest(file))).not.toContain('created')
    expect(admit(live()).kind).toBe('Pod')
  },
)

test('credentials and the record outlast an upgrade, a rollback and a reinstall', async () => {
  const { helm, kubectl, secret } = createNamespace(server)
  const secrets = () =>
    Promise.all(['tokens', 'tls', 'record'].map((one) => secret(`holdfast-${one}`)))
  await helm('install holdfast CHART')
  kubectl('patch secret holdfast-record -p {"stringData":{"holdfast":"written"}}')
  const before = await secrets()
  for (const line of [
    'upgrade holdfast CHART --set replicas=5',
    'rollback holdfast 1',
    'upgrade holdfast CHART --force-replace --server-side=false',
    'uninstall holdfast',
    'install holdfast CHART',
  ]) {
    await helm(line)
    expect(await secrets(), line).toEqual(before)
  }
})

test('an install into a namespace that does not exist yet has its credentials', async () => {
  await createNamespace(server).helm('install locks CHART -n fresh --create-namespace')
  expect(server.kubectl('-n fresh get secrets -o name')).toMatch(/holdfast-tls.*holdfast-tokens/s)
})

test('the nodes may use no Secret but those of their record and tickets', async () => {
  const { helm, kubectl, name } = createNamespace(server)
  await helm('install holdfast CHART')
  const asNode = (line: string) => kubectl(`--as system:serviceaccount:${name}:holdfast ${line}`)
  expect(asNode('get secret holdfast-record')).toContain('Opaque')
  expect(asNode('get secret holdfast-record.tickets')).toContain('Opaque')
  expect(() => asNode('get secret holdfast-tls')).toThrow('Forbidden')
})

test('neither Helm nor kubectl rolls a cluster over to another membership', async () => {
  const { helm, kubectl } = createNamespace(server)
  await helm('install holdfast CHART')
  await expect(helm('upgrade holdfast CHART', VARIANTS.etcd)).rejects.toThrow('second cluster')
  const rendered = await helm('template holdfast CHART', VARIANTS.etcd)
  expect(() => kubectl('apply -f -', rendered)).toThrow('"holdfast" is invalid')
})
