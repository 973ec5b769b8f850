/** One scenario's cluster: its pods, and their entries in service discovery. A `count` means the oldest pods. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  type Container,
  DATA_DIR,
  deletePod,
  type Pod,
  startContainer,
  VOLUME,
} from '../deployment/pod.ts'
import { waitUntil } from '../failover/wait.ts'
import { prove } from '../faults/testbed.ts'
import { addressOf } from '../network/hosts.ts'
import { makeCertificate } from '../processes/certificate.ts'
import { unplug } from './bridges.ts'
import type { ReplicaSettings } from './replica.ts'
import { type Etcd, get, query, setTargets } from './servers.ts'

export interface Setup {
  readonly name: string
  readonly on: `${'store' | 'voters'}, ${'daemon' | 'embedded'}`
  readonly replicas: number
  readonly flags?: ReplicaSettings['flags']
  readonly hasBrokenFence?: boolean
}

export interface Platform {
  readonly etcd: Etcd
  /** Runs one install at a time, because many starting processes would starve the running nodes. */
  inTurn(install: () => Promise<void>): Promise<void>
  nextPod(): Promise<Pod>
}

/** Scrapes use the net that no partition hits. */
const httpOf = ({ port }: Pod): string => `${addressOf(port, 'clients')}:7500`
const hostOf = ({ port }: Pod): string => addressOf(port, 'peers')

export class Service {
  readonly platform: Platform
  readonly #setup: Setup
  readonly #folder: string
  readonly #containers = new Map<Pod, Container>()
  #flagsOf: (pod: Pod) => ReplicaSettings['flags']

  constructor(setup: Setup, platform: Platform) {
    this.platform = platform
    this.#setup = setup
    this.#folder = join(VOLUME, setup.name)
    this.#flagsOf = () => ({ store: `etcd://${platform.etcd.address}`, outageMs: '15000' })
  }

  /** Resolves when Prometheus has seen each node grant. */
  async install(): Promise<void> {
    const { name, on, replicas } = this.#setup
    await this.platform.inTurn(async () => {
      const pods = await Promise.all(Array.from({ length: replicas }, this.platform.nextPod))
      if (on.startsWith('voters')) await this.#makeVoters(pods)
      for (const pod of pods) await this.#start(pod)
      await this.awaitReady()
    })
    const granting = `holdfast_node_state{namespace="${name}",state="granting"} == 1`
    await waitUntil('all nodes are scraped', async () => {
      await delay(2_000)
      return (await query(granting)).length === replicas
    })
  }

  async add(count: number): Promise<void> {
    for (let left = count; left > 0; left -= 1) await this.#start(await this.platform.nextPod())
  }

  async remove(count: number, signal: NodeJS.Signals): Promise<void> {
    await Promise.all((await this.#stop(count, signal)).map(deletePod))
    this.#announce()
  }

  async restart(count: number, signal: NodeJS.Signals): Promise<void> {
    for (const pod of await this.#stop(count, signal)) await this.#start(pod)
  }

  signal(count: number, signal: NodeJS.Signals): void {
    for (const container of this.#oldest(count)) container.signal(signal)
  }

  /** Partitions the oldest pod. */
  isolate(): ReturnType<typeof unplug> {
    return unplug(Number(this.#oldest(1)[0]?.pod.port))
  }

  async awaitReady(): Promise<void> {
    for (const pod of this.#containers.keys())
      await waitUntil(`${pod.name} is ready`, async () =>
        (await get(`http://${httpOf(pod)}/readyz`)).startsWith('200'),
      )
  }

  /** Waits until the newest node is unready in this state, and requires that it is live. */
  async awaitUnready(state: string): Promise<void> {
    const url = `http://${[...this.#containers.keys()].map(httpOf).at(-1)}`
    await waitUntil(
      `a node is unready and ${state}`,
      async () =>
        (await get(`${url}/readyz`)).startsWith('503') &&
        (await get(`${url}/metrics`)).includes(`node_state{state="${state}"} 1`),
    )
    prove((await get(`${url}/livez`)).startsWith('200'), `liveness fails in the state ${state}`)
  }

  async #makeVoters(pods: readonly Pod[]): Promise<void> {
    const { cert, key } = await makeCertificate(this.#folder, pods.map(hostOf))
    const peers = pods.map((pod) => `${pod.name}=wss://${hostOf(pod)}:7400`).join()
    const shared = {
      peers,
      // With a peer token, a single node would wait for `holdfast init`.
      ...(pods.length > 1 && { peerToken: 'the-token-of-the-nodes' }),
      tlsCert: cert,
      tlsCa: cert,
      tlsKey: key,
    }
    this.#flagsOf = ({ name }) => ({ ...shared, name })
  }

  async #start(pod: Pod): Promise<void> {
    const { name: cluster, on, flags, hasBrokenFence = false } = this.#setup
    const own = {
      cluster,
      host: hostOf(pod),
      httpHost: '0.0.0.0',
      clientToken: 'the-token-of-the-operators',
      dataDir: DATA_DIR,
    }
    const settings: ReplicaSettings = {
      name: pod.name,
      folder: this.#folder,
      isEmbedded: on.endsWith('embedded'),
      hasBrokenFence,
      flags: { ...own, ...this.#flagsOf(pod), ...flags },
    }
    this.#containers.set(pod, await startContainer(pod, settings))
    this.#announce()
  }

  async #stop(count: number, signal: NodeJS.Signals): Promise<Pod[]> {
    const victims = this.#oldest(count)
    this.signal(count, signal)
    for (const { name, pod, isRunning } of victims) {
      await waitUntil(`${name} ends at ${signal}`, () => !isRunning())
      this.#containers.delete(pod)
    }
    return victims.map(({ pod }) => pod)
  }

  #oldest(count: number): Container[] {
    return [...this.#containers.values()].slice(0, count)
  }

  #announce(): void {
    setTargets(VOLUME, this.#setup.name, [...this.#containers.keys()].map(httpOf))
  }
}
