/** Sends requests to the API server, as the pod's service account. */
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { text } from 'node:stream/consumers'
import { connectWith, lookupOf } from '@holdfast/store/internal'
import { delay } from '@holdfast/transport/timers'
import { connectionError } from './errors.ts'
import type { Reply } from './reply.ts'
import { type ServiceAccount, serviceAccountAt } from './service-account.ts'
import type { Settings } from './settings.ts'

interface Patch {
  readonly type: 'merge-patch+json' | 'apply-patch+yaml'
  readonly body: object
}

const IDLE_MS = 5_000
const RETRY_AFTER_S_MAX = 60

export class ApiClient {
  readonly #server: string
  readonly #account: ServiceAccount
  readonly #agent = new Agent({
    keepAlive: true,
    timeout: IDLE_MS,
    maxFreeSockets: 1,
    lookup: lookupOf(),
  })

  constructor({ server, serviceAccountDir }: Settings) {
    this.#server = server
    this.#account = serviceAccountAt(serviceAccountDir)
    connectWith(this.#agent, async () => ({ ca: await this.#account.ca() }))
  }

  /** A GET, or a PATCH. It repeats a write only after status 429, with which the server has not executed it. */
  async call(path: string, signal: AbortSignal, patch?: Patch): Promise<Reply> {
    for (;;) {
      const response = await this.#send(path, signal, patch)
      const { statusCode: status = 0, headers, socket } = response
      const body = parse(await text(response))
      // A new connection may reach a healthy server behind the same Service.
      if (status === 401 || status === 403 || status >= 429) socket.destroy()
      if (status !== 429) return { status, body }
      const seconds = Math.min(Math.max(Number(headers['retry-after']) || 1, 1), RETRY_AFTER_S_MAX)
      await delay(1_000 * seconds, undefined, { signal }).catch((cause: unknown) => {
        throw new Error('the API server throttles this service account (429)', { cause })
      })
    }
  }

  close(): void {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket?.destroy()
  }

  async #send(path: string, signal: AbortSignal, patch?: Patch): Promise<IncomingMessage> {
    const token = await this.#account.token()
    return await new Promise((resolve, reject) => {
      signal.throwIfAborted()
      const headers = {
        accept: 'application/json',
        authorization: `Bearer ${token}`,
        'user-agent': 'holdfast',
        ...(patch && { 'content-type': `application/${patch.type}` }),
      }
      const options = { method: patch ? 'PATCH' : 'GET', agent: this.#agent, headers, signal }
      request(this.#server + path, options, resolve)
        .on('error', (cause) => reject(connectionError(cause)))
        .end(patch && JSON.stringify(patch.body))
    })
  }
}

function parse(body: string): Reply['body'] {
  try {
    return Object(JSON.parse(body))
  } catch {
    return {}
  }
}
