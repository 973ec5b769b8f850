/**
 * The first frame in each direction, in which two processes identify themselves. For adapters.
 *
 *     dialer                                   acceptor
 *       hello (who I am, whom I expect)  ---->
 *                                        <----  hello (who I am), or refusal (why not)
 *
 * The acceptor opens the channel when it has sent its answer, and the dialer when it has read it. Both check
 * the cluster name, because an unrelated listener might accept every dialer.
 */
import type { NodeName } from '@holdfast/primitives'
import {
  isIncarnation,
  isNodeName,
  isOneOf,
  isShape,
  isUnion,
  isWord,
} from '@holdfast/primitives/internal'
import { createCodec } from '../codec/codec.ts'
import type { TransportErrorCode } from '../errors.ts'
import type { PeerIdentity } from '../transport.ts'

/** The version of this handshake. A process refuses every other version. */
const VERSION = 1

/** The longest first frame, in bytes. */
export const HELLO_BYTES_MAX = 1_024

interface Hello {
  readonly kind: 'hello'
  readonly version: typeof VERSION
  readonly identity: PeerIdentity
  readonly expects?: NodeName
}

type RefusalCode = Extract<TransportErrorCode, 'wrong-cluster' | 'wrong-peer' | 'refused'>

interface Refusal {
  readonly kind: 'refusal'
  readonly code: RefusalCode
}

type Answer = Hello | Refusal

const isAnswer = isUnion<Answer>({
  hello: [
    {
      version: isOneOf([VERSION]),
      identity: isShape<PeerIdentity>(
        {
          cluster: isNodeName,
          node: isNodeName,
          incarnation: isIncarnation,
          role: isWord<PeerIdentity['role']>({ peer: true, client: true }),
        },
        {},
      ),
    },
    { expects: isNodeName },
  ],
  refusal: [
    { code: isWord<RefusalCode>({ 'wrong-cluster': true, 'wrong-peer': true, refused: true }) },
    {},
  ],
})

const codec = createCodec({ limits: { frameBytesMax: HELLO_BYTES_MAX } })

/** The first frame of the dialer. */
export function helloFrame(local: PeerIdentity, expects?: NodeName): Uint8Array {
  const hello: Hello = { kind: 'hello', version: VERSION, identity: local, ...named(expects) }
  return codec.encode(hello)
}

/** The identity of the dialer, or why it is refused, with the frame to send back. */
export type HelloAnswer =
  | { readonly ok: true; readonly remote: PeerIdentity; readonly reply: Uint8Array }
  | { readonly ok: false; readonly code: RefusalCode; readonly reply: Uint8Array }

/**
 * Answers the first frame of a dialer. The acceptor sends `reply` in any case. Takes any bytes and never
 * throws.
 */
export function answerHello(frame: Uint8Array, local: PeerIdentity): HelloAnswer {
  const hello = read(frame)
  if (hello?.kind !== 'hello') return refusal('refused')
  if (hello.identity.cluster !== local.cluster) return refusal('wrong-cluster')
  if (hello.expects !== undefined && hello.expects !== local.node) return refusal('wrong-peer')
  return { ok: true, remote: hello.identity, reply: helloFrame(local) }
}

/** The identity of the acceptor, or why the dial has failed. */
export type AnswerRead =
  | { readonly ok: true; readonly remote: PeerIdentity }
  | { readonly ok: false; readonly code: RefusalCode }

/** Reads the acceptor's answer. Takes any bytes and never throws. */
export function readAnswer(frame: Uint8Array, local: PeerIdentity, expects?: NodeName): AnswerRead {
  const answer = read(frame)
  if (answer === undefined) return { ok: false, code: 'refused' }
  if (answer.kind === 'refusal') return { ok: false, code: answer.code }
  const remote = answer.identity
  if (remote.cluster !== local.cluster) return { ok: false, code: 'wrong-cluster' }
  if (expects !== undefined && remote.node !== expects) return { ok: false, code: 'wrong-peer' }
  // Only peers listen, so a client that answers a dial is not what it claims to be.
  return remote.role === 'peer' ? { ok: true, remote } : { ok: false, code: 'wrong-peer' }
}

function refusal(code: RefusalCode): HelloAnswer {
  const reply: Refusal = { kind: 'refusal', code }
  return { ok: false, code, reply: codec.encode(reply) }
}

function named(expects: NodeName | undefined): { readonly expects?: NodeName } {
  return expects === undefined ? {} : { expects }
}

function read(frame: Uint8Array): Answer | undefined {
  const decoded = codec.decode(frame)
  return decoded.ok && isAnswer(decoded.value) ? (decoded.value as Answer) : undefined
}
