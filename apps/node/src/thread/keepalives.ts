/** Keeps the sessions of a blocked program alive, as the keepalive thread does for a remote one. */
import { KeepaliveDriver, Watch, type WatchRequest } from '@holdfast/client/internal'
import type { SessionPort } from '@holdfast/session/internal'
import type { LocalPort } from '../gateway/local-port.ts'

export class Keepalives {
  readonly #openPort: () => Promise<LocalPort>
  readonly #watches = new Set<Watch>()

  constructor(openPort: () => Promise<LocalPort>) {
    this.#openPort = openPort
  }

  watch(request: WatchRequest): void {
    const dial = (): Promise<SessionPort> => this.#dial()
    const watch = new Watch(request, (watched) => KeepaliveDriver.renewEmbedded(watched, dial))
    this.#watches.add(watch)
    request.port.once('close', () => this.#watches.delete(watch))
  }

  /** The program may rely on a route's lease after this thread has left it. So only `close` lets the node free its locks. */
  async #dial(): Promise<SessionPort> {
    const { send, receive, disconnect } = await this.#openPort()
    return { isEmbedded: true, send, receive, close: disconnect }
  }

  /** Call this only when the program has dropped its locks. */
  closeAll(): void {
    for (const watch of this.#watches) watch.close()
  }
}
