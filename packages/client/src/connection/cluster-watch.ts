/**
 * Stops a program at whose addresses two clusters run, because both would grant each lock.
 *
 * A new cluster id alone proves nothing, since a cluster may be created again behind the same addresses. The proof is
 * that the known cluster still grants leases after the new one has.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionPort } from '@holdfast/session/internal'
import {
  clearInterval,
  clearTimeout,
  performance,
  setInterval,
  setTimeout,
} from '@holdfast/transport/timers'
import { type ConnectAttempt, ConnectError, TWO_CLUSTERS } from '../base/errors.ts'
import { askForLease, type CheckedPort, type Verdict, withClusterCheck } from './cluster-id.ts'

/** How much longer than for its own node `connect` waits for the others. A later answer ends the session instead. */
const GRACE_MS: Millis = 250
/** How long a node that is expected to answer may take. */
const ANSWER_MS: Millis = 1_000
/** How often a program asks at the addresses where no cluster has answered, and at the others. */
const POLL_MS: Millis = 3_000
const RECHECK_MS: Millis = 300_000

interface SeenCluster {
  readonly id: string
  readonly address: string
}

type DialOne = (address: string, signal: AbortSignal) => Promise<SessionPort | ConnectAttempt>

export class ClusterWatch {
  readonly #given: readonly string[]
  readonly #dial: DialOne
  /** The open ports, each with those who wait for its next lease. */
  readonly #ports = new Map<CheckedPort, (() => void)[]>()
  readonly #askAt = new Map<string, Instant>()
  #knownId: string | undefined
  #hasSurveyed = false
  /** Aborts when no port is left, so that nothing here keeps the process alive. */
  #watching = AbortSignal.abort()
  #stop = (): void => undefined

  constructor(given: readonly string[], dial: DialOne) {
    this.#given = given
    this.#dial = dial
  }

  /** Watches a new port. `missed` have just failed or stayed silent. Rejects with `ConnectError`. */
  async admit(dialed: SessionPort, missed: readonly string[]): Promise<SessionPort> {
    const { address = '' } = dialed
    const port = withClusterCheck(dialed, {
      onLease: (id) => this.#onLease(port, id),
      onEnd: () => this.#onEnd(port),
    })
    if (this.#watching.aborted) this.#start()
    this.#ports.set(port, [])
    const detail = this.#hasSurveyed ? undefined : await this.#survey(address, missed)
    this.#hasSurveyed = detail === undefined
    if (detail === undefined) return port
    port.close(detail)
    throw new ConnectError([{ address, code: TWO_CLUSTERS, detail }])
  }

  #start(): void {
    const controller = new AbortController()
    const timer = setInterval(() => this.#poll(), POLL_MS).unref()
    this.#watching = controller.signal
    this.#stop = (): void => {
      clearInterval(timer)
      controller.abort('the client has no connection left')
    }
  }

  #onEnd(port: CheckedPort): void {
    if (!this.#ports.delete(port)) return
    // Its machine may be replaced.
    this.#askAt.delete(port.address ?? '')
    if (this.#ports.size === 0) this.#stop()
  }

  #onLease(port: CheckedPort, id: string | undefined): Promise<Verdict> | undefined {
    const { address = '' } = port
    this.#askAt.set(address, performance.now() + RECHECK_MS)
    for (const wake of this.#ports.get(port)?.splice(0) ?? []) wake()
    if (id === undefined || id === this.#knownId) return undefined
    if (this.#knownId !== undefined) return this.#judge({ id, address })
    // No node could grant at the time of the dial.
    this.#knownId = id
    return this.#given.length > 1 ? this.#survey(address) : undefined
  }

  #poll(): void {
    for (const address of this.#given) {
      if (performance.now() < (this.#askAt.get(address) ?? 0)) continue
      void this.#ask(address).then((seen) => this.#judge(seen))
    }
  }

  async #survey(own: string, missed: readonly string[] = []): Promise<Verdict> {
    if (this.#given.length < 2) return undefined
    const addresses = [...new Set([own, ...this.#given])].filter((one) => !missed.includes(one))
    const early: (SeenCluster | undefined)[] = []
    const answers = addresses.map((address) => this.#ask(address))
    const noted = answers.map(async (answer, at) => {
      early[at] = await answer
    })
    await within(ANSWER_MS, noted[0])
    await within(GRACE_MS, Promise.all(noted))
    for (const seen of early) {
      const verdict = await this.#judge(seen)
      if (verdict !== undefined) return verdict
    }
    for (const answer of answers) void answer.then((seen) => this.#judge(seen))
    return undefined
  }

  async #judge(seen: SeenCluster | undefined): Promise<Verdict> {
    const knownId = this.#knownId ?? seen?.id
    const isNew = seen !== undefined && knownId !== undefined && seen.id !== knownId
    this.#knownId = knownId
    if (!isNew) return undefined
    const rival = await this.#find(knownId)
    if (rival === undefined) {
      this.#knownId = seen.id
      return undefined
    }
    const detail =
      `two clusters answer, at ${rival} and at ${seen.address}, and would grant the same locks: ` +
      'stop one of them, or give only the addresses of one'
    // A discovered address is only a guess. A stranger there costs just that connection.
    if (!this.#given.includes(seen.address)) return detail
    this.#knownId = undefined
    this.#hasSurveyed = false
    for (const port of [...this.#ports.keys()]) port.refuse(detail)
    return detail
  }

  /** An address at which that cluster grants a lease from now on. */
  #find(id: string): Promise<string | undefined> {
    const asked = this.#given.map(async (address) =>
      (await this.#ask(address))?.id === id ? address : Promise.reject(),
    )
    const renewed = [...this.#ports]
      .filter(([port]) => port.clusterId() === id)
      .map(
        ([{ address = '' }, waiting]) =>
          new Promise<string>((wake) => void waiting.push(() => wake(address))),
      )
    return within(
      ANSWER_MS,
      Promise.any([...asked, ...renewed]).catch(() => undefined),
    )
  }

  async #ask(address: string): Promise<SeenCluster | undefined> {
    const signal = this.#watching
    this.#askAt.set(address, performance.now() + RECHECK_MS)
    const port = await this.#dial(address, signal).catch(() => undefined)
    const lease = port && 'send' in port ? await askForLease(port, signal) : undefined
    const isFinal = port !== undefined && 'mayPass' in port && !port.mayPass
    if (lease === undefined && !isFinal) this.#askAt.delete(address)
    return lease?.clusterId === undefined ? undefined : { id: lease.clusterId, address }
  }
}

async function within<Value>(ms: Millis, promise?: Promise<Value>): Promise<Value | undefined> {
  const late = Promise.withResolvers<undefined>()
  const timer = setTimeout(() => late.resolve(undefined), ms)
  return await Promise.race([promise, late.promise]).finally(() => clearTimeout(timer))
}
