/**
 * Proofs of death that a pod keeps while its containers restart, however long the back-off. Each incarnation listens on
 * a Unix socket there. When it dies, the file stays and refuses connections.
 *
 * Invariant: a live incarnation is never reported dead. Its socket has its name only while it listens.
 */

import { parseObject } from '../model/json.ts'
import type { RegisterRequest } from '../model/outputs.ts'
import type { SharedRecord } from '../model/shared-record.ts'
import { call, fileOf, type Host, type Steps } from './io.ts'
import { type LastSeen, nextLastSeen } from './last-seen.ts'

/** The path of a Unix socket has at most 107 bytes. */
const SOCKET_NAME = /^\w{1,32}$/
/** The stem of the file that holds `LastSeen`. */
const LAST_SEEN = 'sighting.1'

export class PodSockets {
  readonly #host: Host
  #own: string | undefined
  #lastSeen: LastSeen | undefined

  constructor(host: Host) {
    this.#host = host
  }

  hold(incarnation: string): void {
    if (incarnation !== this.#own) this.#unmark(this.#own)
    this.#own = incarnation
    if (!SOCKET_NAME.test(incarnation)) return
    if (!this.#isMarked(incarnation)) this.#host.pod.write(fileOf(this.#host, incarnation), '')
    this.#host.listen(incarnation)
  }

  /** Those of the incarnations whose socket refuses connections. Removes such sockets of the cluster's other incarnations. */
  *deadAmong(named: readonly string[]): Steps<readonly string[]> {
    const { pod } = this.#host
    const dead: string[] = []
    for (const name of pod.names()) {
      if (!SOCKET_NAME.test(name) || name === this.#own || !(yield* call('refuses', name))) continue
      if (named.includes(name)) dead.push(name)
      else if (this.#isMarked(name) && pod.remove(name)) this.#unmark(name)
    }
    return dead
  }

  /**
   * Adds the record that a request has found or written to what the pod has seen. A file without a mark may be of
   * any cluster, so the last write that a member knew of, `known`, takes its place.
   */
  see(
    request: RegisterRequest,
    record: SharedRecord | undefined,
    known: () => LastSeen | undefined,
  ): LastSeen {
    const [{ pod }, name] = [this.#host, fileOf(this.#host, LAST_SEEN)]
    const stored = parseObject(pod.read(name))
    if ('era' in stored) this.#lastSeen = stored as LastSeen
    const last = this.#lastSeen ?? (pod.read(`${LAST_SEEN}.json`) ? known() : undefined)
    this.#lastSeen = nextLastSeen(last, request, record, this.#host.now())
    pod.write(name, JSON.stringify(this.#lastSeen))
    return this.#lastSeen
  }

  /** Leaves only what the next container needs: a running watch, and what belongs to other sockets. */
  close(): void {
    const [{ pod, mark }, file] = [this.#host, fileOf(this.#host, LAST_SEEN)]
    this.#unmark(this.#own)
    const ofCluster = pod.names().filter((name) => name.includes(mark?.() ?? ''))
    const isLast = ofCluster.every((name) => name === file || name === this.#own)
    if (isLast && this.#lastSeen?.watch === undefined) pod.remove(file)
  }

  /** A socket has no content, so an empty file beside it carries its mark. */
  #isMarked(socket: string): boolean {
    const { pod, mark } = this.#host
    return mark === undefined || pod.read(fileOf(this.#host, socket)) !== undefined
  }

  #unmark(socket: string | undefined): void {
    if (socket !== undefined) this.#host.pod.remove(fileOf(this.#host, socket))
  }
}
