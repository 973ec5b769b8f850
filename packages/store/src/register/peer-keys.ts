/**
 * Derives what two nodes authenticate each other with: X25519 (RFC 7748) of one's private key and the other's public key,
 * then HKDF (RFC 5869). A private key never leaves the memory of its process.
 */
import {
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto'
import { once } from 'node:events'
import type { RegisterCore } from '@holdfast/membership/internal'
import type { PairCredentials, PeerKeys } from './pair-credentials.ts'

/** A slow store must not use up the time of a dial. The read continues, and serves the next one. */
const WAIT_MS = 150

const UNLISTED = 'the store of this member does not list the key of the dialer'
const UNCHECKED = 'this member has yet to read the key of the dialer from its store'

export interface KeyPair {
  readonly publicKey: string
  readonly privateKey: KeyObject
}

interface KeyHolder {
  readonly keyPair: KeyPair | undefined
}

export function newKeyPair(): KeyPair {
  const { publicKey, privateKey } = generateKeyPairSync('x25519')
  const raw = publicKey.export({ type: 'spki', format: 'der' }).subarray(-32)
  return { publicKey: raw.toString('base64url'), privateKey }
}

export class StorePeerKeys implements PeerKeys {
  readonly #host: KeyHolder
  readonly #core: RegisterCore
  readonly #exchange: () => Promise<void>
  #running: Promise<boolean> | undefined
  #next: Promise<boolean> | undefined
  /** Why the last exchange has failed. */
  #failure: string | undefined
  /** The key pair whose public key the store is believed to have. */
  #listed: KeyPair | undefined

  constructor(host: KeyHolder, core: RegisterCore, exchange: () => Promise<void>) {
    this.#host = host
    this.#core = core
    this.#exchange = exchange
  }

  async forDial({
    address,
    node = '',
  }: Parameters<PeerKeys['forDial']>[0]): Promise<PairCredentials> {
    const core = this.#core
    const isListed = core.isMember || this.#listed === this.#host.keyPair
    if (!isListed || core.keyAt(node, address) === undefined) await this.refresh()
    const key = core.keyAt(node, address)
    const credentials = key === undefined ? undefined : this.#derive(key, 'dialer')
    if (credentials === undefined) throw new Error(`the store has no key of ${node}`)
    return credentials
  }

  forListener(publicKey: string): PairCredentials | undefined {
    return this.#derive(publicKey, 'listener')
  }

  async refusalOf({ publicKey }: PairCredentials): Promise<string | undefined> {
    const core = this.#core
    if (core.hasKey(publicKey)) return undefined
    const isRead = await this.#refreshBriefly()
    if (core.hasKey(publicKey)) return undefined
    if (!core.isMember) return 'this node does not know the key of the dialer'
    return isRead ? UNLISTED : UNCHECKED
  }

  explain(failure: string): string | undefined {
    if (failure.includes(UNCHECKED)) this.#core.noteRefusal('unchecked')
    if (!failure.includes(UNLISTED)) return undefined
    this.#core.noteRefusal('unlisted')
    this.#listed = undefined
    return this.#failure && `this node cannot write its key to the store: ${this.#failure}`
  }

  /** Resolves with the success of an exchange with the store that began after this call. One runs at a time. */
  refresh(): Promise<boolean> {
    if (this.#running === undefined) this.#running = this.#refreshNow()
    else {
      this.#next ??= this.#running.then(() => {
        this.#next = undefined
        return this.refresh()
      })
    }
    return this.#next ?? this.#running
  }

  async #refreshNow(): Promise<boolean> {
    const { keyPair } = this.#host
    this.#failure = await this.#exchange().then(
      () => undefined,
      (error: unknown) => String((error as Error | undefined)?.message ?? error),
    )
    if (this.#failure === undefined) this.#listed = keyPair
    this.#running = undefined
    return this.#failure === undefined
  }

  #refreshBriefly(): Promise<boolean> {
    const late = once(AbortSignal.timeout(WAIT_MS), 'abort').then(() => false)
    return Promise.race([this.refresh(), late])
  }

  #derive(other: string, side: 'dialer' | 'listener'): PairCredentials | undefined {
    return this.#host.keyPair && derive(this.#host.keyPair, other, side)
  }
}

/** Each direction and each use has its own key. `undefined` for a text that is no public key. */
export function derive(
  { publicKey: own, privateKey }: KeyPair,
  other: string,
  side: 'dialer' | 'listener',
): PairCredentials | undefined {
  const [dialer, listener] = side === 'dialer' ? [own, other] : [other, own]
  try {
    const key = { kty: 'OKP', crv: 'X25519', x: other }
    const shared = diffieHellman({
      privateKey,
      publicKey: createPublicKey({ key, format: 'jwk' }),
    })
    const keyFor = (use: string): string =>
      Buffer.from(
        hkdfSync('sha256', shared, '', `holdfast ${use} ${dialer} ${listener}`, 32),
      ).toString('base64url')
    return { publicKey: dialer, token: keyFor('token'), sharedKey: keyFor('tls') }
  } catch {
    return undefined
  }
}
