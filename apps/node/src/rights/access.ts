/**
 * Access control for a node with an access file: polls the file, and applies each valid version to all
 * sessions.
 */
import { stat } from 'node:fs/promises'
import { readPath } from '@holdfast/driver/internal'
import type { Millis } from '@holdfast/primitives'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'
import type { GatewayOptions } from '../gateway/gateway.ts'
import { messageOf, NodeError } from '../options/errors.ts'
import type { NodeOptions } from '../options/options.ts'
import { readAccessText, readUsers } from './access-file.ts'
import {
  applyUsers,
  createGuard,
  type Guard,
  GuardedDispatcher,
  type GuardedNode,
} from './guarded-dispatcher.ts'
import { Users } from './users.ts'

/**
 * Polls and compares content, because modification times can be coarse and `fs.watch` misses the symlink
 * swaps of Kubernetes.
 */
const POLL_MS: Millis = 500
const OTHERS_READ_OR_WRITE = 0o006

export class Access {
  readonly #path: string
  readonly #options: NodeOptions
  #users = new Users([], [])
  #guard: Guard | undefined
  /** The content or error from the last read. */
  #seen: string | undefined
  /** Serializes reads, so that older content never replaces newer. */
  #refreshing: Promise<unknown> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  /** Rejects with `NodeError`: `bad-options`. */
  static async open(path: string, options: NodeOptions): Promise<Access> {
    const access = new Access(readPath(path), options)
    await access.#apply(await access.#read())
    access.#pollLater()
    return access
  }

  private constructor(path: string, options: NodeOptions) {
    this.#path = path
    this.#options = options
  }

  get users(): Users {
    return this.#users
  }

  /** Enforces access control on the connections of a new incarnation. */
  guard(node: GuardedNode): NonNullable<GatewayOptions['forUser']> {
    const guard = createGuard(node, () => this.#users)
    this.#guard = guard
    return ({ tokenName }) => {
      const dispatcher = new GuardedDispatcher(guard, tokenName)
      return { dispatcher, onSession: (event) => node.notify({ ...event, ...dispatcher.login }) }
    }
  }

  /** Reads the file now. Rejects with `NodeError` (`bad-options`), and then keeps the old rights. */
  reload(): Promise<void> {
    return this.#refresh(true)
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
  }

  #pollLater(): void {
    if (this.#isClosed) return
    const poll = async (): Promise<void> => {
      // The `access-refused` event has already reported the error.
      await this.#refresh(false).catch(() => undefined)
      this.#pollLater()
    }
    this.#timer = setTimeout(poll, POLL_MS).unref()
  }

  #refresh(isForced: boolean): Promise<void> {
    const refresh = this.#refreshing.then(async () => {
      const before = this.#seen
      const text = await this.#read()
      if (this.#isClosed || (this.#seen === before && !isForced)) return
      await this.#apply(text).catch((error: unknown) => {
        this.#options.onEvent?.({ kind: 'access-refused', reason: messageOf(error) })
        throw error
      })
    })
    this.#refreshing = refresh.catch(() => undefined)
    return refresh
  }

  async #read(): Promise<string | NodeError> {
    const text = await readAccessText(this.#path).catch((cause: unknown) => {
      const detail = `the access file cannot be read: ${messageOf(cause)}`
      return new NodeError(detail, { code: 'bad-options', cause })
    })
    this.#seen = String(text)
    return text
  }

  async #apply(text: string | NodeError): Promise<void> {
    if (typeof text !== 'string') throw text
    const { clientToken, spareClientToken, peerToken, sparePeerToken, onEvent } = this.#options
    const ofClients = [clientToken, spareClientToken].filter((token) => token !== undefined)
    const ofPeers = [peerToken, sparePeerToken].filter((token) => token !== undefined)
    const entries = readUsers({ name: this.#path, text }, [...ofClients, ...ofPeers])
    this.#users = new Users(entries, ofClients)
    if (this.#guard !== undefined) applyUsers(this.#guard)
    onEvent?.({ kind: 'access-read', file: this.#path, users: entries.length })
    if (await isOpenToAll(this.#path)) onEvent?.({ kind: 'access-exposed', file: this.#path })
  }
}

/** Only a warning follows, because containers often get their secrets with mode 644. */
async function isOpenToAll(path: string): Promise<boolean> {
  const mode = (await stat(path).catch(() => undefined))?.mode ?? 0
  return process.platform !== 'win32' && (mode & OTHERS_READ_OR_WRITE) !== 0
}
