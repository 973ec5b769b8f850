import { messageOf } from '@holdfast/primitives/internal'
import { createOpening } from '../adapter/opening.ts'
import { TransportError } from '../errors.ts'
import { type PairCredentials, type SocketTransportOptions, tokensOf } from '../sockets/options.ts'
import { answerChallenge, Challenges, splitKey, withKey } from '../sockets/proof.ts'
import type { Channel, DialTarget, PeerIdentity, Transport, TransportLimits } from '../transport.ts'
import { LinkedChannel } from './linked-channel.ts'
import type { TransportFactory } from './option.ts'

type Options = Pick<SocketTransportOptions, 'identity' | 'tokens' | 'peerKeys' | 'onRefusal'>
type Cancellable = { readonly signal?: AbortSignal }

/** How many channels may be in their handshake. */
const STRANGERS_MAX = 1_024
const METHODS = ['listen', 'dial', 'onChannel', 'close'] as const

/** A client's transport serves one dial, and closes with its channel. Rejects with `TypeError` or `TransportError`. */
export async function customTransport(
  create: TransportFactory,
  options: Options,
): Promise<Transport> {
  const { identity } = options
  const inner: Transport = await Promise.try(() => create(identity)).catch((cause: unknown) => {
    if (cause instanceof TypeError || TransportError.is(cause)) throw cause
    const code = identity.role === 'client' ? 'unreachable' : 'listen-failed'
    throw new TransportError(code, 'transport', messageOf(cause), { cause })
  })
  const missing = METHODS.filter((name) => typeof inner?.[name] !== 'function')
  const lacks = [...missing, ...(inner?.limits ? [] : ['limits'])].join(', ')
  if (lacks !== '') throw new TypeError(`transport: what its function returns lacks ${lacks}`)
  // The function may return one of ours, which can do more.
  const { renewTls, checkListener } = Object(inner)
  return Object.assign(
    new CustomTransport(inner, options),
    renewTls && { renewTls: renewTls.bind(inner), checkListener: checkListener?.bind(inner) },
  )
}

class CustomTransport implements Transport {
  readonly local: PeerIdentity
  readonly limits: TransportLimits
  readonly #inner: Transport
  readonly #options: Options
  readonly #challenges: Challenges
  #strangers = 0

  constructor(inner: Transport, options: Options) {
    this.local = options.identity
    this.limits = inner.limits
    this.#inner = inner
    this.#options = options
    this.#challenges = new Challenges(inner.limits.handshakeMs)
  }

  listen(options?: Cancellable): Promise<string> {
    return this.#inner.listen(options)
  }

  unref(): void {
    this.#inner.unref?.()
  }

  close(): Promise<void> {
    return this.#inner.close()
  }

  async dial(target: DialTarget, options: Cancellable = {}): Promise<Channel> {
    const { tokens, peerKeys } = this.#options
    const { role } = this.local
    const raw = await this.#inner.dial(target, options)
    const token = tokens[role]
    if (raw.isSecured === true || (token ?? peerKeys) === undefined) return raw
    const linked = new LinkedChannel(raw, this.limits)
    if (role === 'client') void linked.ended.then(() => this.close()).catch(() => undefined)
    return await this.#handshake(raw, target.address, options.signal, async () => {
      const pair = token === undefined ? await peerKeys?.forDial(target) : undefined
      await this.#prove(linked, target.address, token ?? pair?.token ?? '', pair?.publicKey)
      return role === 'peer' ? linked.openForPeers() : linked.openForSession()
    })
  }

  async #prove(linked: LinkedChannel, address: string, token: string, key?: string): Promise<void> {
    linked.say('hello')
    const answer = answerChallenge(await linked.hear(), token)
    if (answer === undefined) throw new TransportError('refused', address, 'it sent no challenge')
    linked.say(withKey(answer.authorization, key))
    const reply = (await linked.hear()) ?? ''
    if (answer.isRight(reply)) return
    const [, code, reason = 'it does not know the token'] =
      /^(refused|unreachable) ([ -~]{1,200})$/.exec(reply) ?? []
    const cause = this.#options.peerKeys?.explain(reason)
    throw new TransportError(code === 'unreachable' ? code : 'refused', address, cause ?? reason)
  }

  onChannel(accept: (channel: Channel) => void): void {
    const { tokens, peerKeys, onRefusal } = this.#options
    const checksPeers = (tokens.peer ?? tokens.sparePeer ?? peerKeys) !== undefined
    this.#inner.onChannel((raw) => {
      if (raw.isSecured === true || (raw.remote.role === 'peer' && !checksPeers)) return accept(raw)
      if (this.#strangers >= STRANGERS_MAX) return raw.close('too many handshakes')
      const from = raw.from ?? raw.remote.node
      const linked = new LinkedChannel(raw, this.limits)
      this.#strangers += 1
      this.#handshake(linked, from, undefined, () => this.#admit(linked, raw.remote.role))
        .finally(() => {
          this.#strangers -= 1
        })
        .then(accept, ({ message }: Error) => {
          onRefusal?.({ from, reason: message.slice(`${from}: `.length) })
        })
    })
  }

  async #admit(linked: LinkedChannel, role: PeerIdentity['role']): Promise<Channel> {
    if ((await linked.hear()) === undefined) return this.#admitUnproved(linked, role)
    linked.say(this.#challenges.issue())
    const [authorization, publicKey] = splitKey((await linked.hear()) ?? '')
    const { tokens, peerKeys } = this.#options
    const usesKey = publicKey !== undefined && tokens.peer === undefined
    const pair = usesKey ? peerKeys?.forListener(publicKey) : undefined
    const named = role === 'client' ? tokens.namedClients?.() : undefined
    const known = pair ? [pair.token] : [...tokensOf(tokens, role), ...(named?.keys() ?? [])]
    const proved = this.#challenges.answer(authorization, known)
    const refuse = (code: string, reason: string): never => {
      linked.say(`${code} ${reason}`)
      throw new Error(reason)
    }
    if (typeof proved === 'string') return refuse(...wrongToken(role, publicKey, pair))
    // Anybody can make a key pair, so its proof counts only if the store lists the key.
    const unlisted = pair && (await peerKeys?.refusalOf(pair))
    if (unlisted !== undefined) return refuse('unreachable', unlisted)
    linked.say(proved.proof)
    if (role === 'peer') return linked.openForPeers()
    return linked.openForSession(named?.get(pair ? (tokens.client ?? '') : proved.token))
  }

  /** Only a peer may skip the handshake, while its cluster takes on a peer token. */
  #admitUnproved(linked: LinkedChannel, role: PeerIdentity['role']): Channel {
    const { tokens, peerKeys } = this.#options
    if (role !== 'peer' || (tokens.peer ?? peerKeys) !== undefined)
      throw new Error(`the token of a ${role} is missing`)
    return linked.openForPeers()
  }

  /** Runs the steps with a timeout, and closes the channel if they fail. */
  #handshake(
    channel: Pick<Channel, 'close'>,
    address: string,
    signal: AbortSignal | undefined,
    steps: () => Promise<Channel>,
  ): Promise<Channel> {
    const { handshakeMs } = this.limits
    const abandon = (): void => channel.close('the handshake has failed')
    const opening = createOpening<Channel>({ address, handshakeMs, signal, abandon })
    steps().then(opening.open, (cause: unknown) => {
      const isTold = TransportError.is(cause)
      opening.fail(isTold ? cause : new TransportError('unreachable', address, messageOf(cause)))
    })
    return opening.promise
  }
}

function wrongToken(
  role: PeerIdentity['role'],
  publicKey: string | undefined,
  pair: PairCredentials | undefined,
): readonly [code: string, reason: string] {
  if (pair) return ['unreachable', 'the dialer expects another process at this address']
  if (publicKey) return ['refused', 'with a peer token, the key of the dialer is not enough']
  return ['refused', `the token of a ${role} is missing or wrong`]
}
