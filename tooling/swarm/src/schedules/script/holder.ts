import { CLIENT_LIMITS } from '@holdfast/session'
import type { WorldNode } from '../../base/world-node.ts'
import type { AvailabilityKind, Report } from '../../checkers/failures.ts'
import type { Client, ClientLock, ClientSetup, RequestOptions } from '../../client/contract.ts'
import { NO_CUTS_MS } from '../../world/options.ts'
import type { Stage } from './stage.ts'

/** Enough for each node to be the master or the directory of some. */
const NAMES = 16

/** A client that does only what a script tells it, and has the cluster's whole session timeout. */
export class Holder {
  readonly client: Client
  /** The nodes that it dials, in turn. */
  nodes: readonly WorldNode[]
  readonly #report: Report
  #dials = 0

  /** `stem`: the names that it locks as soon as its session is open, if any. */
  constructor(
    stage: Stage,
    node: WorldNode,
    stem: string | undefined,
    setup: Partial<ClientSetup> = {},
  ) {
    const { world, promiseMs } = stage
    const { timing, clients } = world.options
    const ignore = (): void => undefined
    this.#report = world.report
    this.nodes = [node]
    this.client = world.createClient(
      {
        name: `h${world.counts.sessions}`,
        clockRate: clients[0]?.clockRate ?? 1,
        clockOffsetMs: 0,
        limits: { ...CLIENT_LIMITS, pingMsMax: promiseMs / 7.5, guardMs: timing.guardMs / 2 },
        outliveMs: 10_000,
        connectionMs: NO_CUTS_MS,
        keepsLocks: false,
        ...setup,
      },
      {
        onOpened: () => stem && this.lock(stem),
        onGranted: ignore,
        onBlocking: ignore,
        onDenied: ignore,
        onEnded: ignore,
      },
      () => {
        const open = this.nodes.filter(({ state }) => state !== 'down')
        this.#dials += 1
        return open[this.#dials % open.length]
      },
    )
    this.client.open()
    stage.atEnd(() => this.client.later(0, () => this.client.close()))
  }

  lock(stem: string): void {
    for (let at = 0; at < NAMES; at += 1) this.request(`${stem} ${at}`)
  }

  request(name: string, terms: Partial<RequestOptions> = {}): ClientLock {
    const plain = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
    return this.client.request({ ...plain, ...terms, resource: { space: 'held', name } })
  }

  unlock(): void {
    for (const lock of [...this.client.locks.values()])
      if (lock.granted) this.client.unlock(lock, {})
  }

  failOverTo(node: WorldNode): void {
    this.nodes = [node]
    this.client.cut()
  }

  /** `otherwise`: what it means if a lock is missing. */
  assertHolds(when: string, otherwise: AvailabilityKind): void {
    const { name, trusted, locks } = this.client
    const count = trusted ? [...locks.values()].filter(({ granted }) => granted).length : 0
    const sentence = `${name} has ${count} of ${NAMES} locks ${when}`
    if (count < NAMES) this.#report({ kind: otherwise, checker: 'session-timeout', sentence })
  }
}
