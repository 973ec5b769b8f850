import type { AcquireOptions } from '@holdfast/client'
import type { Client, Load, Sample } from '../measure/baselines.ts'
import type { Use } from '../measure/lanes.ts'
import { startChild } from './start-child.ts'

/** See `systems.ts`. */
export type SystemName =
  | `holdfast${'' | '-release' | '-spread' | '-semaphore'}`
  | ('replica' | 'tickets' | 'near-node' | 'own-node')
  | `redis${'' | '-release' | '-semaphore'}`
  | ('advisory' | 'advisory-pool' | 'job-table')
  | ('etcd' | 'zookeeper' | 'mutex' | 'bare' | 'echo' | 'packed-echo')

/** What the clients of a side do, whichever system they use. */
interface Workload {
  /** The concurrent loops of a process. Default 1. */
  readonly inFlight?: number
  /** They are dealt out to the loops. Default 1. */
  readonly connections?: number
  /** A new name for each pair, or a random one of so many. By default each loop has its own. */
  readonly names?: 'new' | number
  /** The mean rate of the load `arrivals`. */
  readonly callsPerSecond?: number
  /** Counts lost locks, which otherwise fail the row. */
  readonly mayLoseLocks?: boolean
}

export interface ClientSpec extends Workload {
  readonly system: SystemName
  /** They are dealt out to the connections. That of a baseline is its port. */
  readonly addresses: readonly (string | number)[]
  /** Among the processes of its side, from 0. */
  readonly index?: number
  readonly options?: AcquireOptions
  /** False for a program that stays at its first node. */
  readonly follow?: boolean
  /** For an embedded node. */
  readonly thread?: boolean
  /** The tickets that are outstanding. */
  readonly backlog?: number
}

/** Opens one connection. */
export type Open = (address: string, spec: ClientSpec) => Promise<Use>

export type Fault = 'killed' | 'frozen' | 'exits' | 'blocks'

export interface ClientProcess extends Client, AsyncDisposable {
  readonly pid: number
  /** The process suffers the fault at the end of the sample, instead of reporting it. */
  suffer(fault: Fault, load: Load, afterMs: number): void
}

/** Resolves when all its connections are open. */
export async function startClient(spec: ClientSpec): Promise<ClientProcess> {
  const child = startChild('client', JSON.stringify(spec))
  await child.receive()
  return {
    pid: child.pid,
    async sample(load, forMs) {
      child.send(JSON.stringify({ load, forMs }))
      return JSON.parse(await child.receive()) as Sample
    },
    suffer: (fault, load, forMs) => child.send(JSON.stringify({ load, forMs, fault })),
    [Symbol.asyncDispose]: child[Symbol.asyncDispose],
  }
}
