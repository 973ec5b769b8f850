/** The replicas of a service, and what Kubernetes and bad luck do to them. A `count` means the oldest ones. */
import { setTimeout as delay } from 'node:timers/promises'
import { waitUntil } from '../failover/wait.ts'
import { prove } from '../faults/testbed.ts'
import { now } from '../history/event.ts'
import { type Container, deletePod, type Pod, startContainer } from './pod.ts'
import type { Command, ReplicaSettings } from './replica.ts'

export class Deployment {
  /** When each replica was told to stop. It no longer counts as living then. */
  readonly stoppedAt: Map<string, number> = new Map()
  /** When each blocked or frozen replica went on. */
  readonly wokeAt: Map<string, number> = new Map()
  readonly #settings: Omit<ReplicaSettings, 'name' | 'startedAt'>
  readonly #createPod: () => Promise<Pod>
  readonly #containers: Container[] = []
  readonly #jobs: string[] = []
  #starts = 0

  constructor(
    settings: Omit<ReplicaSettings, 'name' | 'startedAt'>,
    createPod: () => Promise<Pod>,
  ) {
    this.#settings = settings
    this.#createPod = createPod
  }

  async add(count: number): Promise<void> {
    await this.#start(await this.#createPods(count))
  }

  async remove(count: number, signal: NodeJS.Signals): Promise<void> {
    await Promise.all((await this.#stop(count, signal)).map(deletePod))
  }

  /** The new containers start when the old ones have ended. Making their pods does not count as a pause. */
  async replace(count: number, signal: NodeJS.Signals): Promise<void> {
    const pods = await this.#createPods(count)
    await this.remove(count, signal)
    await this.#start(pods)
  }

  async restart(count: number, signal: NodeJS.Signals = 'SIGKILL', backOffMs = 0): Promise<void> {
    const pods = await this.#stop(count, signal)
    await delay(backOffMs)
    await this.#start(pods)
  }

  /** Asks one replica after the other. */
  async askEach(command: Command, count?: number): Promise<readonly number[]> {
    const answers: number[] = []
    for (const { ask } of this.#containers.slice(0, count)) answers.push(await ask(command))
    return answers
  }

  async block(count: number, ms: number): Promise<void> {
    const block = async ({ name, ask }: Container): Promise<unknown> =>
      this.wokeAt.set(name, await ask({ kind: 'block', ms }))
    await Promise.all(this.#containers.slice(0, count).map(block))
  }

  async freeze(count: number, ms: number): Promise<void> {
    const freeze = async ({ name, signal, ask }: Container): Promise<void> => {
      signal('SIGSTOP')
      const answer = ask({ kind: 'served-since' })
      prove((await Promise.race([answer, delay(ms)])) === undefined, `${name} was not frozen`)
      this.wokeAt.set(name, now())
      signal('SIGCONT')
      await answer
    }
    await Promise.all(this.#containers.slice(0, count).map(freeze))
  }

  async awaitGrants(): Promise<void> {
    const since = now()
    for (const { name, ask } of this.#containers)
      await waitUntil(
        `${name} gets each lock`,
        async () => (await ask({ kind: 'served-since' })) > since,
      )
  }

  /** Each replica runs a job, so that each victim has run one. */
  async runJobs(): Promise<void> {
    for (const { name, ask } of this.#containers) {
      const job = `job-of-${name}`
      prove((await ask({ kind: 'run-once', job })) === 1, `${job} did not run`)
      this.#jobs.push(job)
    }
  }

  /** Each replica tries each job again. */
  async countRepeats(): Promise<number> {
    let repeats = 0
    for (const { ask } of this.#containers)
      for (const job of this.#jobs) repeats += await ask({ kind: 'run-once', job })
    return repeats
  }

  #createPods(count: number): Promise<Pod[]> {
    return Promise.all(Array.from({ length: count }, this.#createPod))
  }

  async #start(pods: readonly Pod[]): Promise<void> {
    const startedAt = now()
    for (const pod of pods) {
      this.#starts += 1
      const name = `${pod.name}.${this.#starts}`
      this.#containers.push(await startContainer(pod, { ...this.#settings, name, startedAt }))
    }
  }

  async #stop(count: number, signal: NodeJS.Signals): Promise<Pod[]> {
    const victims = this.#containers.slice(0, count)
    for (const victim of victims) {
      this.stoppedAt.set(victim.name, now())
      victim.signal(signal)
    }
    for (const { name, isRunning } of victims)
      await waitUntil(`${name} ends at ${signal}`, () => !isRunning())
    return this.#containers.splice(0, count).map(({ pod }) => pod)
  }
}
