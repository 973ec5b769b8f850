/** The network and the servers on which a trial runs its Deployments. */
import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { createRandom } from '@holdfast/primitives'
import { KUBERNETES_PROGRAMS, KubernetesServer } from '@holdfast/servers'
import { Database, SERVERS, STORE_URL } from '../failover/database.ts'
import { addHost, addressOf, cabling, createUnderlay, joinNetwork } from '../network/hosts.ts'
import { openSwitch } from '../network/switch.ts'
import type { Arguments } from '../run/args.ts'
import { Deployment } from './deployment.ts'
import { buildReplica } from './image.ts'
import { createPod, mountVolume, type Pod, VOLUME } from './pod.ts'
import type { StoreSettings } from './store.ts'

export type ApiServer = KubernetesServer

export interface Site {
  /** Present when Kubernetes is the store. */
  readonly apiServer: ApiServer | undefined
  /** A new cluster without replicas, whose history goes to this folder of the volume. */
  deploy(name: string, exits?: boolean): Promise<Deployment>
  close(): Promise<void>
}

const API_SERVER_PORT = 30

/** The first program that this run needs and the machine lacks. */
export function missingProgram({ trial, store }: Arguments): string | undefined {
  if (
    trial === 'outages' &&
    spawnSync('cc', ['-E', '-'], { input: '#include <libdlm.h>' }).status !== 0
  )
    return 'cc or libdlm.h'
  return [
    ...(trial === 'lease' || store === 'kubernetes' ? KUBERNETES_PROGRAMS : []),
    ...(trial === 'lease' ? ['kube-scheduler'] : []),
    ...(trial === 'outages' ? ['etcd', 'etcdctl', 'python3', 'go', 'make'] : []),
  ].find((program) => spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0)
}

export async function openSite(root: string, kind: Arguments['store']): Promise<Site> {
  await createUnderlay()
  await mountVolume(root)
  await buildReplica(root)
  await openSwitch(cabling, createRandom(1))
  await addHost('primary', SERVERS.primary)
  const database = new Database(root)
  await database.startPrimary()
  const apiServer = kind === 'kubernetes' ? await startApiServer() : undefined
  // The servers have the addresses up to this one.
  let port = 100
  const nextPod = (): Promise<Pod> => {
    port += 1
    return createPod(port)
  }
  return {
    apiServer,
    async deploy(name, exits = false) {
      const folder = join(VOLUME, name)
      mkdirSync(folder)
      const store = apiServer
        ? await grantSecret(apiServer, name)
        : { url: STORE_URL, table: name.replaceAll('-', '_') }
      return new Deployment({ folder, store, advisoryUrl: STORE_URL, exits }, nextPod)
    },
    async close() {
      await apiServer?.stop()
      await database.stop()
    },
  }
}

async function startApiServer(): Promise<ApiServer> {
  await joinNetwork(API_SERVER_PORT)
  const server = await KubernetesServer.start(addressOf(API_SERVER_PORT, 'peers'))
  server.kubectl('create namespace nemesis')
  server.kubectl('-n nemesis create serviceaccount replica')
  return server
}

async function grantSecret(server: ApiServer, secret: string): Promise<StoreSettings> {
  const rule = `--verb=get,patch,create --resource=secrets --resource-name=${secret}`
  server.kubectl(`-n nemesis create role ${secret} ${rule}`)
  server.kubectl(
    `-n nemesis create rolebinding ${secret} --role=${secret} --serviceaccount=nemesis:replica`,
  )
  const serviceAccountDir = await server.writeServiceAccount('nemesis', 'replica', '/run/account')
  return { server: server.url, serviceAccountDir, secret }
}
