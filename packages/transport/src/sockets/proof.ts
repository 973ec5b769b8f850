import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import type { Instant, Millis } from '@holdfast/primitives'
import { performance } from '../timers.ts'

/**
 * Mutual challenge-response authentication: two processes prove that they know the token without revealing
 * it. That is needed on plaintext connections, because any program may listen on a local port while the node
 * is down.
 *
 *     listener  Holdfast CHALLENGE
 *     dialer    Holdfast NONCE PROOF CHALLENGE
 *     listener  PROOF
 *
 * A proof is an HMAC keyed with the token. It covers the side that made it, the challenge and the nonce. A
 * challenge admits one dialer, for a short time. The answer may come on another connection, as it does
 * through a proxy.
 */

const KEY_PARAMETER = ' key='

/** Adds the dialer's public key to its answer, or to a bearer header. */
export function withKey(authorization: string, publicKey: string | undefined): string {
  return publicKey === undefined ? authorization : authorization + KEY_PARAMETER + publicKey
}

/** The arguments of `withKey`. */
export function splitKey(header: string): readonly [string, string | undefined] {
  const [authorization = '', publicKey] = header.split(KEY_PARAMETER)
  return [authorization, publicKey]
}

/** The first word of a challenge and of its answer. */
export const SCHEME = 'Holdfast'

/** `stale`: the dialer knows a token, but its challenge is too old, or is that of another listener. `old`: it does not repeat the challenge. */
type ChallengeResult =
  'wrong' | 'stale' | 'old' | { readonly proof: string; readonly token: string }

/**
 * A listener's challenges. Each carries its own expiry and a MAC, so the listener keeps no state for an
 * unauthenticated dialer beyond its connection. Only a dialer that knows a token adds to the set of used
 * challenges.
 */
export class Challenges {
  readonly #lifeMs: Millis
  readonly #key = newNonce()
  /** The used challenges with their expiry, to prevent replay. */
  readonly #used = new Map<string, Instant>()

  constructor(lifeMs: Millis) {
    this.#lifeMs = lifeMs
  }

  issue(): string {
    return `${SCHEME} ${this.#sealed(Math.ceil(performance.now() + this.#lifeMs), newNonce())}`
  }

  /** Verifies the dialer's answer. If it is correct, returns the listener's own proof, and the token. */
  answer(authorization: string, tokens: readonly string[]): ChallengeResult {
    const parts = authorization.split(' ')
    const [scheme, nonce = '', proof = '', challenge] = parts
    if (scheme === SCHEME && parts.length === 3) return 'old'
    if (scheme !== SCHEME || challenge === undefined || this.#used.has(challenge)) return 'wrong'
    const token = tokens.find((one) => isSame(proof, proofOf(one, ['dialer', challenge, nonce])))
    if (token === undefined) return 'wrong'
    if (!this.#use(challenge)) return 'stale'
    return { proof: proofOf(token, ['listener', challenge, nonce]), token }
  }

  #sealed(end: Instant, nonce: string): string {
    return `${end}.${nonce}.${proofOf(this.#key, [String(end), nonce])}`
  }

  /** False for a challenge that has expired, or that this listener has not issued. */
  #use(challenge: string): boolean {
    const now = performance.now()
    const [end, nonce = ''] = challenge.split('.')
    if (!isSame(challenge, this.#sealed(Number(end), nonce)) || Number(end) < now) return false
    for (const [used, itsEnd] of this.#used) {
      if (itsEnd >= now) break
      this.#used.delete(used)
    }
    this.#used.set(challenge, Number(end))
    return true
  }
}

/** A dialer's answer to a challenge. */
export interface Answer {
  /** The text to send. */
  readonly authorization: string
  /** True when this is the proof of a listener that knows the token. */
  isRight(proof: unknown): boolean
}

/** The dialer's answer; `undefined` when the listener sent no challenge. */
export function answerChallenge(header: string | undefined, token: string): Answer | undefined {
  const [scheme, challenge] = (header ?? '').split(' ')
  if (scheme !== SCHEME || challenge === undefined) return undefined
  const nonce = newNonce()
  const expected = proofOf(token, ['listener', challenge, nonce])
  return {
    authorization: `${SCHEME} ${nonce} ${proofOf(token, ['dialer', challenge, nonce])} ${challenge}`,
    isRight: (proof) => typeof proof === 'string' && isSame(proof, expected),
  }
}

function newNonce(): string {
  return randomBytes(24).toString('base64url')
}

function proofOf(token: string, said: readonly string[]): string {
  return createHmac('sha256', token).update(said.join(' ')).digest('base64url')
}

/**
 * True when the texts are equal. It compares digests, so that neither time nor length shows how much of a guess
 * was right.
 */
function isSame(one: string, other: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(one), digest(other))
}

const BEARER = 'Bearer '

/**
 * The header with the token itself. Only for an encrypted connection to a listener that has shown its
 * certificate.
 */
export function bearer(token: string): string {
  return BEARER + token
}

/** True when the header carries the token. */
export function isBearerOf(header: string, token: string): boolean {
  return header.startsWith(BEARER) && isSame(header.slice(BEARER.length), token)
}
