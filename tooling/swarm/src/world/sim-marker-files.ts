/**
 * Simulates the marker files that the nodes of one machine leave for each other. The real ones are in
 * `packages/store`.
 */
import type { Nearby, ProcessId, RegisterRequest } from '@holdfast/membership'
import { acceptChannel } from '@holdfast/node/internal/accept'
import type { Incarnation, Instant } from '@holdfast/primitives'
import type { WorldNode } from '../base/world-node.ts'
import type { OnAnswer } from './sim-store.ts'

export class SimMarkerFiles {
  readonly #withClients = new Set<Incarnation | undefined>()
  readonly #dead: Nearby['dead'][number][] = []
  /** When each write of this machine began, by its stamp. */
  readonly #writes = new Map<string | undefined, Instant>()
  readonly #time: { readonly now: Instant }
  readonly #isOnLoopback: boolean
  #era = 0

  constructor(time: { readonly now: Instant }, isOnLoopback: boolean) {
    this.#time = time
    this.#isOnLoopback = isOnLoopback
  }

  /** Lets the node's shipped code accept a client. Only that code records the client in the mark. */
  acceptClient({ incarnation }: WorldNode): void {
    const ignore = (): void => undefined
    const register = { noteClient: () => this.#withClients.add(incarnation).has(incarnation) }
    acceptChannel(
      { remote: { role: 'client' }, close: ignore },
      { peers: { accept: ignore }, gateway: { accept: ignore }, register },
    )
  }

  noteCrash({ name, incarnation }: WorldNode): void {
    const process: ProcessId = { node: name, incarnation: incarnation as Incarnation }
    this.#dead.push({ ...process, hadClients: this.#withClients.has(incarnation) })
  }

  noteRequest({ seat, swap }: RegisterRequest): OnAnswer {
    this.#era = Math.max(this.#era, seat?.era ?? 0)
    const began = this.#time.now
    return (isSwapped, found) => {
      const written = isSwapped ? swap?.next : undefined
      const { founded = 0, epoch = 0 } = written?.view ?? {}
      this.#era = Math.max(this.#era, founded + epoch)
      if (written !== undefined) this.#writes.set(written.stamp, began)
      const { now } = this.#time
      const at = this.#isOnLoopback ? now : this.#writes.get((written ?? found)?.stamp)
      return { dead: [...this.#dead], era: this.#era, ...(at !== undefined && { ageMs: now - at }) }
    }
  }
}
