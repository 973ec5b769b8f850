/**
 * Proofs of death that a pod keeps while its containers restart, however long the back-off. Each incarnation listens on
 * a Unix socket there. When it dies, the file stays and refuses connections.
 *
 * Invariant: a live incarnation is never reported dead. Its socket has its name only while it listens.
 */

import { parseObject } from '../model/json.ts'
import type { RegisterRequest } from '../model/outputs.ts'
import type { SharedRecord } from '../model/shared-record.ts'
import { call, type Host, type Steps } from './io.ts'
import { nextSighting, type Sighting } from './sighting.ts'

/** The path of a Unix socket has at most 107 bytes. */
const SOCKET_NAME = /^\w{1,32}$/
/** The number is that of the format. */
const SIGHTING = 'sighting.1.json'

export class PodSockets {
  readonly #host: Host
  #own: string | undefined
  #sighting: Sighting | undefined

  constructor(host: Host) {
    this.#host = host
  }

  hold(incarnation: string): void {
    this.#own = incarnation
    if (SOCKET_NAME.test(incarnation)) this.#host.listen(incarnation)
  }

  /** Those of the incarnations whose socket refuses connections. Removes such sockets of all others. */
  *deadAmong(named: readonly string[]): Steps<readonly string[]> {
    const { pod } = this.#host
    const dead: string[] = []
    for (const name of pod.names()) {
      if (!SOCKET_NAME.test(name) || name === this.#own || !(yield* call('refuses', name))) continue
      if (named.includes(name)) dead.push(name)
      else pod.remove(name)
    }
    return dead
  }

  /** Adds the record that a request has found or written to what the pod has seen. */
  see(request: RegisterRequest, record: SharedRecord | undefined): Sighting {
    const { pod } = this.#host
    const stored = parseObject(pod.read(SIGHTING))
    const last = 'era' in stored ? (stored as Sighting) : this.#sighting
    this.#sighting = nextSighting(last, request, record, this.#host.now())
    pod.write(SIGHTING, JSON.stringify(this.#sighting))
    return this.#sighting
  }

  /** Leaves only what the next container needs: a running watch, and what belongs to other sockets. */
  close(): void {
    const { pod } = this.#host
    const isLast = pod.names().every((name) => name === SIGHTING || name === this.#own)
    if (isLast && this.#sighting?.watch === undefined) pod.remove(SIGHTING)
  }
}
