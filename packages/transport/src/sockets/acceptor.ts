import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { olderPeer } from '@holdfast/primitives/internal'
import { answerHello } from '../adapter/handshake.ts'
import type { PeerIdentity, PeerRole, TransportLimits } from '../transport.ts'
import type { AdmissionLimits } from './admission.ts'
import { type PairCredentials, type SocketTransportOptions, tokensOf } from './options.ts'
import { Challenges, isBearerOf, splitKey } from './proof.ts'
import { addressOf, Strangers } from './unauthenticated.ts'

/** A dialer that has proved its role. */
export interface Admitted {
  readonly ok: true
  readonly role: PeerRole
  /** Shows the dialer that the listener knows the token, too. Present when the dialer asked for it. */
  readonly proof: string | undefined
  readonly tokenName: string | undefined
  /** Present if the token is from `peerKeys`. */
  readonly pair: PairCredentials | undefined
}

/** Whether a dialer is admitted. A refusal carries an HTTP status. */
export type Verdict =
  Admitted | { readonly ok: false; readonly status: number; readonly reason: string }

/**
 * A listener's acceptor: authenticates connections, and enforces the admission limits across all protocols
 * and sockets.
 */
export class Door {
  readonly strangers: Strangers
  readonly challenges: Challenges
  readonly #options: SocketTransportOptions
  readonly #clientsMax: number
  /** How many connections have authenticated as clients. */
  #clients = 0

  constructor(
    options: SocketTransportOptions,
    limits: TransportLimits,
    admission: AdmissionLimits,
  ) {
    this.#options = options
    this.#clientsMax = admission.clientsMax
    this.challenges = new Challenges(limits.handshakeMs)
    this.strangers = new Strangers({
      strangersMax: admission.strangersMax,
      patienceMs: limits.handshakeMs,
      onRefusal: (from, reason) => options.onRefusal?.({ from, reason }),
    })
  }

  /** At capacity, a client with a valid token is asked to retry. The limit does not apply to peers. */
  admit(socket: Socket, role: PeerRole, authorization: string): Verdict {
    const verdict = this.#authenticate(socket, role, authorization)
    if (!verdict.ok) return verdict
    if (role === 'client') {
      if (this.#clients >= this.#clientsMax) {
        return refusal(503, `${this.#clientsMax} clients are connected already`)
      }
      this.#clients += 1
      socket.once('close', () => {
        this.#clients -= 1
      })
    }
    if (verdict.pair === undefined) this.strangers.trust(socket)
    return verdict
  }

  /** Must follow `admit`. Anybody can make a key pair, so its proof counts only if `peerKeys` knows the key. */
  confirm(socket: Socket, verdict: Verdict, proceed: (verdict: Verdict) => void): void {
    const { peerKeys } = this.#options
    const pair = verdict.ok ? verdict.pair : undefined
    if (pair === undefined || peerKeys === undefined) {
      proceed(verdict)
      return
    }
    // With a peer token the store alone makes no peer, so it must not make an operator either.
    if (this.#options.tokens.peer !== undefined) {
      proceed(refusal(401, 'with a peer token, the key of the dialer is not enough'))
      return
    }
    void peerKeys.refusalOf(pair).then((reason) => {
      if (socket.destroyed) return
      if (reason !== undefined) return proceed(refusal(503, reason))
      this.strangers.trust(socket)
      proceed(verdict)
    })
  }

  /** Answers the dialer's hello. The protocol sends `reply`, and ends the connection when `remote` is absent. */
  greet(
    socket: Socket,
    hello: Uint8Array,
    { role }: Admitted,
  ): { readonly reply: Uint8Array; readonly remote?: PeerIdentity } {
    const answer = answerHello(hello, this.#options.identity)
    // A process with the token of a client cannot call itself a peer, nor the other way round.
    if (answer.ok && answer.remote.role === role) {
      this.strangers.settle(socket)
      return answer
    }
    this.report(
      socket,
      answer.ok ? `the token is not that of a ${answer.remote.role}` : answer.code,
    )
    return { reply: answer.reply }
  }

  /** Reports a refusal to the transport's owner. */
  report(socket: Socket, reason: string): void {
    this.#options.onRefusal?.({ from: addressOf(socket), reason })
  }

  #authenticate(socket: Socket, role: PeerRole, header: string): Verdict {
    const { tokens: all, tls } = this.#options
    const [authorization, publicKey] = splitKey(header)
    const pair = this.#pairOf(role, publicKey)
    const named = role === 'client' ? all.namedClients?.() : undefined
    const tokens = [...tokensOf(all, role), ...(pair ? [pair.token] : (named?.keys() ?? []))]
    const answer = this.challenges.answer(authorization, tokens)
    if (answer === 'old') return refusal(401, olderPeer('the dialer'))
    if (answer === 'stale') {
      return refusal(503, 'the challenge is old or of another node: through a balancer, use wss://')
    }
    const proved = answer === 'wrong' ? undefined : answer
    const token = proved?.token ?? tokens.find((one) => isBearerOf(authorization, one))
    if (token === undefined) return wrongToken(role, pair)
    const problem = role === 'peer' && tls?.ca !== undefined ? certificateError(socket) : undefined
    if (problem !== undefined) return refusal(401, problem)
    const proof = proved?.proof
    if (token !== pair?.token)
      return { ok: true, role, proof, tokenName: named?.get(token), pair: undefined }
    return { ok: true, role, proof, tokenName: named?.get(all.client ?? ''), pair }
  }

  /** Whoever may act as a peer by its key also has the rights of the client token. */
  #pairOf(role: PeerRole, publicKey: string | undefined): PairCredentials | undefined {
    const { tokens, peerKeys } = this.#options
    const usesKey = role === 'peer' ? !tokens.peer : tokens.client
    return usesKey && publicKey !== undefined ? peerKeys?.forListener(publicKey) : undefined
  }
}

function refusal(status: number, reason: string): Verdict {
  return { ok: false, status, reason }
}

/** After a restart at the same address, dialers have the earlier key until they read the next record. */
function wrongToken(role: PeerRole, pair: PairCredentials | undefined): Verdict {
  return pair === undefined
    ? refusal(401, `the token of a ${role} is missing or wrong`)
    : refusal(503, 'the dialer expects another process at this address')
}

function certificateError(socket: Socket): string | undefined {
  if (socket instanceof TLSSocket && socket.authorized) return undefined
  if (!(socket instanceof TLSSocket) || socket.getPeerX509Certificate() === undefined) {
    return 'a peer must show a certificate of the authority'
  }
  const problem = String(socket.authorizationError)
  const advice =
    problem === 'INVALID_PURPOSE' ? ': it must allow clientAuth besides serverAuth' : ''
  return `the certificate of the peer is refused (${problem})${advice}`
}
