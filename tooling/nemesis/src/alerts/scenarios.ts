/** Faults with the alerts that they must raise, and routine events, which must raise none. The longest come first. */
import { setTimeout as delay } from 'node:timers/promises'
import { CLIENT_FAULT_MS } from '../faults/testbed.ts'
import type { Service, Setup } from './service.ts'

export interface Scenario extends Setup {
  /** Without the prefix `Holdfast`. A fault may raise further warnings, but no further critical alert. */
  readonly raises: readonly string[]
  readonly hasOwnStore?: boolean
  play(service: Service): unknown
}

async function stopStore({ platform: { etcd } }: Service): Promise<void> {
  etcd.kill()
  await delay(40_000)
  await etcd.start()
}

async function partition(service: Service): Promise<void> {
  const heal = await service.isolate()
  await delay(CLIENT_FAULT_MS)
  await heal()
}

async function replaceEach(service: Service): Promise<void> {
  for (let step = 0; step < 3; step += 1) {
    await service.add(1)
    await service.awaitReady()
    await service.remove(1, 'SIGTERM')
    await delay(10_000)
  }
}

async function restartEach(service: Service): Promise<void> {
  for (let step = 0; step < 3; step += 1) {
    await service.restart(1, 'SIGTERM')
    await service.awaitReady()
    await delay(10_000)
  }
}

export const ALERT_SCENARIOS: readonly Scenario[] = [
  {
    name: 'cannot-join',
    on: 'store, daemon',
    replicas: 1,
    flags: { host: '127.0.0.1' },
    raises: ['NodeNotReady'],
    async play(service) {
      await service.add(1)
      await service.awaitUnready('joining')
    },
  },
  {
    name: 'hung-node',
    on: 'voters, daemon',
    replicas: 3,
    raises: ['NodeFailed', 'NodeDown'],
    play: (service) => service.signal(1, 'SIGSTOP'),
  },
  {
    name: 'no-pod-left',
    on: 'store, daemon',
    replicas: 2,
    raises: ['NoNodes'],
    play: (service) => service.remove(2, 'SIGKILL'),
  },
  {
    name: 'lost-quorum',
    on: 'voters, embedded',
    replicas: 3,
    raises: ['NoQuorum', 'Outage', 'LocksLost'],
    async play(service) {
      await service.remove(2, 'SIGKILL')
      await service.awaitUnready('no-lease')
    },
  },
  {
    name: 'store-down',
    on: 'store, embedded',
    replicas: 2,
    hasOwnStore: true,
    raises: ['Outage', 'StoreUnavailable', 'LocksLost'],
    play: stopStore,
  },
  {
    name: 'store-down-outlasted',
    on: 'store, daemon',
    replicas: 2,
    hasOwnStore: true,
    flags: { outageMs: '60000' },
    raises: ['StoreUnavailable'],
    play: stopStore,
  },
  {
    name: 'kill-2-of-3',
    on: 'store, daemon',
    replicas: 3,
    raises: ['NodeFailed'],
    async play(service) {
      await service.remove(2, 'SIGKILL')
      await service.awaitUnready('awaiting-takeover')
      await service.awaitReady()
    },
  },
  {
    name: 'replace-all',
    on: 'store, embedded',
    replicas: 2,
    raises: ['Outage'],
    async play(service) {
      await service.remove(2, 'SIGKILL')
      await service.add(2)
      await service.awaitUnready('awaiting-takeover')
    },
  },
  {
    name: 'partition',
    on: 'store, embedded',
    replicas: 3,
    raises: ['LocksLost', 'LeaseLost', 'NodeFailed'],
    play: partition,
  },
  {
    name: 'partition-sidecar',
    on: 'store, daemon',
    replicas: 3,
    raises: ['LocksLost', 'LeaseLost', 'NodeFailed'],
    play: partition,
  },
  {
    name: 'partition-and-delete',
    on: 'voters, daemon',
    replicas: 3,
    raises: ['NodeFailed'],
    async play(service) {
      await service.isolate()
      await delay(4_000)
      await service.remove(1, 'SIGKILL')
    },
  },
  {
    name: 'short-quorum-loss',
    on: 'voters, daemon',
    replicas: 3,
    raises: ['Outage'],
    async play(service) {
      service.signal(2, 'SIGSTOP')
      await delay(6_000)
      service.signal(2, 'SIGCONT')
    },
  },
  {
    name: 'stuck-recovery',
    on: 'store, embedded',
    replicas: 2,
    hasBrokenFence: true,
    raises: ['Outage'],
    async play(service) {
      await service.remove(1, 'SIGKILL')
      await service.awaitUnready('awaiting-takeover')
    },
  },
  {
    name: 'crash-loop',
    on: 'store, daemon',
    replicas: 1,
    raises: ['Outage'],
    async play(service) {
      for (let crash = 0; crash < 3; crash += 1) {
        await service.restart(1, 'SIGKILL')
        await delay(12_000)
      }
    },
  },
  {
    name: 'crash-only-voter',
    on: 'voters, daemon',
    replicas: 1,
    raises: ['Outage'],
    play: (service) => service.restart(1, 'SIGKILL'),
  },
  {
    name: 'lock-leak',
    on: 'store, daemon',
    replicas: 1,
    flags: { locksMax: '50' },
    raises: ['CallsRefused'],
    play: (service) => service.signal(1, 'SIGUSR2'),
  },
  {
    name: 'rolling-embedded',
    on: 'store, embedded',
    replicas: 3,
    raises: [],
    play: replaceEach,
  },
  {
    name: 'rolling-daemons',
    on: 'store, daemon',
    replicas: 3,
    raises: [],
    play: replaceEach,
  },
  {
    name: 'rolling-voters',
    on: 'voters, daemon',
    replicas: 3,
    raises: [],
    play: restartEach,
  },
  {
    name: 'restart-only-voter',
    on: 'voters, daemon',
    replicas: 1,
    raises: [],
    play: (service) => service.restart(1, 'SIGTERM'),
  },
  {
    name: 'scale-up-and-down',
    on: 'store, embedded',
    replicas: 1,
    raises: [],
    async play(service) {
      await service.add(2)
      await service.awaitReady()
      await delay(35_000)
      await service.remove(2, 'SIGTERM')
    },
  },
  {
    name: 'recreate-all',
    on: 'store, daemon',
    replicas: 2,
    raises: [],
    async play(service) {
      await service.remove(2, 'SIGTERM')
      await service.add(2)
      await service.awaitReady()
    },
  },
]
