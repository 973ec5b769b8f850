// @module-tag slow
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { helm, objectsIn, VARIANTS } from './support/helm.ts'
import { CHECKOUT, DEPLOY, folderOfTest, needs } from './support/programs.ts'

needs(['helm'])

async function render(values = {}, line = 'locks CHART') {
  const objects = objectsIn(await helm(`template ${line}`, values))
  return Object.fromEntries(objects.map((object) => [object.kind, object]))
}

test('without a server, each rendering is the same, and has no credential', async () => {
  const text = await helm('template locks CHART')
  expect(await helm('template locks CHART')).toBe(text)
  expect(objectsIn(text).filter(({ data }) => data)).toEqual([])
  await helm('lint --strict CHART')
})

test.each([
  [undefined, undefined],
  [0, '0'],
  [10_000, '10000'],
])('sessionTimeoutMs %s is given to the nodes as %s', async (sessionTimeoutMs, value) => {
  const { env } = (await render({ sessionTimeoutMs })).StatefulSet.spec.template.spec.containers[0]
  expect(env.find(({ name }) => name === 'HOLDFAST_SESSION_TIMEOUT_MS')?.value).toBe(value)
})

test.each(Object.entries(VARIANTS))(
  '%s: scaling restarts no pod, and nothing waits for readiness',
  async (_, values) => {
    const [three, five] = [await render(values), await render({ ...values, replicas: 5 })]
    expect(five.StatefulSet.spec).toEqual({ ...three.StatefulSet.spec, replicas: 5 })
    expect(three.StatefulSet.spec.podManagementPolicy).toBe('Parallel')
    expect(three.Service.spec.publishNotReadyAddresses).toBe(true)
  },
)

test.each([
  [[], '45000'],
  [[{ name: 'HOLDFAST_SHUTDOWN_TIMEOUT_MS', value: '7s' }], '7s'],
])('with the extraEnv %j, a pod has one time limit for its shutdown', async (extraEnv, value) => {
  const [{ env }] = (await render({ extraEnv })).StatefulSet.spec.template.spec.containers
  expect(env.filter(({ name }) => /SHUTDOWN/.test(name))).toMatchObject([{ value }])
})

test.each(['postgres', 'etcd'])('a pod on %s first asks its Service', async (membership) => {
  const { StatefulSet, Service } = await render({ membership, store: { urlSecret: 'url' } })
  expect(StatefulSet.spec.template.spec.containers[0].env).toContainEqual({
    name: 'HOLDFAST_SERVICE_ADDRESS',
    value: `wss://${Service.metadata.name}.$(NAMESPACE).svc:7400`,
  })
})

test('OpenShift may choose all ids', async () => {
  const text = await helm(
    'template locks CHART --api-versions security.openshift.io/v1',
    VARIANTS.voters,
  )
  expect(text).not.toMatch(/runAsUser|runAsGroup|fsGroup/)
})

test('the nodes may create their record, so the chart can omit it', async () => {
  const { Role, Secret } = await render()
  expect(Role.rules).toMatchObject([
    {
      resourceNames: [Secret.metadata.name, `${Secret.metadata.name}.tickets`],
      verbs: ['get', 'patch', 'create'],
    },
  ])
  expect(await render({ store: { omitSecret: true } })).not.toHaveProperty('Secret')
})

test('an empty list of the network policy admits only the nodes', async () => {
  const { NetworkPolicy } = await render({ networkPolicy: { clientsFrom: [], metricsFrom: null } })
  const from = [{ podSelector: { matchLabels: { app: 'locks-holdfast' } } }]
  expect(NetworkPolicy.spec.ingress).toMatchObject([{ from }, { from }])
})

test.each([
  [{ replica: 3 }, 'replica'],
  [{ membership: 'redis' }, 'voters'],
  [{ membership: 'etcd' }, 'needs store.urlSecret'],
  [{ store: { urlSecret: 'db' } }, 'needs membership=postgres'],
  [{ membership: 'voters', replicas: 1 }, 'at least voters.count, which is 3'],
  [{ membership: 'voters', voters: { count: 1 } }, 'count'],
  [{ membership: 'voters', store: { outageMs: 5_000 } }, 'voters have none'],
  [{ tls: { existingSecret: 'mine', issuerRef: { name: 'ca' } } }, 'not both'],
  [{ extraEnv: [{ name: 'HOLDFAST_CLUSTER', value: 'other' }] }, 'must not set HOLDFAST_CLUSTER'],
])('%j is refused', async (values, message) => {
  await expect(render(values)).rejects.toThrow(message)
})

test("the packaged chart has the release's version, and the manual's rules and dashboard", async () => {
  const folder = folderOfTest()
  const { version } = JSON.parse(readFileSync(join(CHECKOUT, 'package.json'), 'utf8'))
  await helm(`package CHART --destination ${folder}`)
  const on = { enabled: true, labels: { release: 'prometheus' } }
  const values = {
    podMonitor: on,
    prometheusRule: on,
    dashboard: on,
    tls: { issuerRef: { name: 'ca' } },
  }
  const all = await render(values, `locks ${folder}/holdfast-${version}.tgz -n shop`)
  const read = (file: string) => readFileSync(join(DEPLOY, file), 'utf8')
  expect(all.StatefulSet.spec.template.spec.containers[0].image).toBe(`holdfast:${version}`)
  expect(all.PrometheusRule.spec).toEqual(parse(read('alerts.yaml')))
  expect(all.ConfigMap.data['holdfast.json']).toBe(read('dashboard.json'))
  // The operator names the job after the monitor, and the rules select jobs with "holdfast".
  expect(all.PodMonitor.metadata).toMatchObject({ name: 'locks-holdfast', labels: on.labels })
  expect(all.Certificate.spec.dnsNames).toContain('*.locks-holdfast.shop.svc')
})

test('the alerts link to the manual where it is hosted', async () => {
  const prometheusRule = { enabled: true, manualUrl: 'https://example.org/manual/' }
  const text = JSON.stringify((await render({ prometheusRule })).PrometheusRule)
  expect(text).toContain('"https://example.org/manual/#/apps/docs/operations/monitoring?id=')
  expect(text).not.toContain('127.0.0.1')
})
