import { KUBERNETES_PROGRAMS, KubernetesServer } from '@holdfast/servers'
import { helm } from './helm.ts'
import { CHECKOUT, run } from './programs.ts'

export const SERVER_PROGRAMS = [...KUBERNETES_PROGRAMS, 'helm']
export const startServer = () => KubernetesServer.start()
export type Server = KubernetesServer
export type Namespace = ReturnType<typeof createNamespace>

let count = 0

/** A new namespace that enforces the Pod Security level "restricted". */
export function createNamespace(server: Server) {
  count += 1
  const name = `shop${count}`
  const kubectl = (line: string, input?: string) => server.kubectl(`-n ${name} ${line}`, input)
  const apply = (...items: readonly object[]) =>
    kubectl('apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
  apply(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' } },
  )
  const get = async (api: string, path: string) =>
    JSON.parse(await server.get(`/${api}/namespaces/${name}/${path}`))
  return {
    name,
    server,
    kubectl,
    helm: (line: string, values = {}) => helm(`-n ${name} ${line}`, values, server.kubeconfig),
    statefulSet: () => get('apis/apps/v1', 'statefulsets/holdfast'),
    putSecret: (secret: string, stringData: object) =>
      apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: secret }, stringData }),
    async secret(secret: string): Promise<Record<string, string>> {
      const { kind, message, data = {} } = await get('api/v1', `secrets/${secret}`)
      if (kind !== 'Secret') throw new Error(message)
      return Object.fromEntries(Object.keys(data).map((key) => [key, atob(data[key])]))
    },
    /** Submits the pod that a controller would create for this workload. Returns it as the server has admitted it. */
    admit({ spec: { template, volumeClaimTemplates = [] } }, pod = 'holdfast-0') {
      const claims = volumeClaimTemplates.map(({ metadata }) => ({
        name: metadata.name,
        persistentVolumeClaim: { claimName: `${metadata.name}-${pod}` },
      }))
      const spec = { ...template.spec, volumes: [...(template.spec.volumes ?? []), ...claims] }
      const object = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { ...template.metadata, name: pod },
        spec,
      }
      return JSON.parse(kubectl('create --dry-run=server -o json -f -', JSON.stringify(object)))
    },
  }
}

/** A manifest as 0.2.0 shipped it. */
export const releasedManifest = (file: string) =>
  run(['git', '-C', CHECKOUT, 'show', `70b42f09:apps/docs/examples/deploy/${file}`])
