/**
 * Lets two processes prove that they know the token without showing it. That is needed on readable connections:
 * any program may listen on a port of this machine while the node is away.
 *
 *     dialer    GET /  Authorization: Holdfast
 *     listener  401    WWW-Authenticate: Holdfast CHALLENGE
 *     dialer    upgrade on the same connection, Authorization: Holdfast NONCE PROOF
 *     listener  101    Holdfast-Proof: PROOF
 *
 * A proof is an HMAC with the token as its key. It covers the side that made it, the challenge and the nonce. A
 * challenge serves for one answer, on its own connection.
 */
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'

export const SCHEME = 'Holdfast'
export const PROOF_HEADER = 'Holdfast-Proof'

/** The challenges of a listener that have no answer yet. */
export class Challenges {
  readonly #open = new WeakMap<Socket, string>()

  /** The value for `WWW-Authenticate`. */
  issue(socket: Socket): string {
    const challenge = newNonce()
    this.#open.set(socket, challenge)
    return `${SCHEME} ${challenge}`
  }

  /** The listener's own proof. `undefined` when the dialer has proven none of the tokens. */
  answer({ headers, socket }: IncomingMessage, tokens: readonly string[]): string | undefined {
    const [scheme, nonce = '', proof = ''] = (headers.authorization ?? '').split(' ')
    const challenge = this.#open.get(socket)
    this.#open.delete(socket)
    if (scheme !== SCHEME || challenge === undefined) return undefined
    const token = tokens.find((one) => isSame(proof, proofOf(one, ['dialer', challenge, nonce])))
    return token && proofOf(token, ['listener', challenge, nonce])
  }
}

export interface Answer {
  /** The value for `Authorization`. */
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
    authorization: `${SCHEME} ${nonce} ${proofOf(token, ['dialer', challenge, nonce])}`,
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
export function isSame(one: string, other: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(one), digest(other))
}
