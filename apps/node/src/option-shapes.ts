/**
 * The type and the range of each option of `createNode`. A mistyped `dataDir` would start a node that forgets, and a
 * mistyped `tls.ca` a node that asks for no certificates.
 */
import { type MembershipTiming, ORDERED_PROMISE_MAX, TIMINGS } from '@holdfast/membership'
import {
  type Check,
  isEach,
  isNodeName,
  isShape,
  option,
  secret,
  worded,
} from '@holdfast/primitives'
import { isClientLimits } from '@holdfast/session'
import type { HttpOptions } from './http/http-server.ts'
import type { NodeOptions, NodePeer, NodeTls } from './options.ts'

const { callback, flag, limit, millis, pem, text, whole } = option
const isName = worded('1 to 64 characters of a-z A-Z 0-9 . _ -', isNodeName)
const isPlace = isShape<HttpOptions>({}, { host: text, port: whole(0, 65_535) })

export const isTls: Check<NodeTls> = isShape<NodeTls>({ cert: pem, key: pem }, { ca: pem })

const isOwnTiming = isShape<MembershipTiming>(
  {
    heartbeatMs: millis,
    suspectMs: millis,
    promiseMs: millis,
    rho: limit,
    guardMs: millis,
    electionMs: millis,
    batchMs: millis,
    installMs: millis,
    retryMs: millis,
    notesMs: millis,
  },
  {},
)
const isTiming = worded(
  `${Object.keys(TIMINGS).join(', ')}, or an object with the numbers ${Object.keys(TIMINGS.default).join(', ')}`,
  (value) => (typeof value === 'string' ? Object.hasOwn(TIMINGS, value) : isOwnTiming(value)),
)

const isLimits = isShape<NonNullable<NodeOptions['limits']>>(
  {},
  {
    sessionLeaseMs: whole(1, 3_600_000),
    drainMs: millis,
    restartMs: whole(0, ORDERED_PROMISE_MAX),
    sessionsMax: limit,
    locksMax: limit,
    heldCallsMax: limit,
    reportedLocksMax: limit,
    sessionCallsMax: limit,
    channelsMax: limit,
    clientUnreadMax: limit,
    allUnreadMax: limit,
  },
)

export const isNodeOptions: Check<NodeOptions> = isShape<NodeOptions>(
  { name: isName },
  {
    cluster: isName,
    listen: isPlace,
    advertise: text,
    peers: isEach(isShape<NodePeer>({ node: isName, address: text }, { votes: whole(0, 100) })),
    votes: whole(0, 100),
    weight: whole(0, 10),
    join: flag,
    quickStart: flag,
    witness: flag,
    tieBreaker: isName,
    votersMax: whole(1, 32),
    dataDir: text,
    clientToken: secret(text),
    peerToken: secret(text),
    spareClientToken: secret(text),
    sparePeerToken: secret(text),
    tls: secret(isTls),
    timing: isTiming,
    limits: isLimits,
    clientLimits: isClientLimits,
    transport: callback,
    fence: callback,
    http: isPlace,
    onEvent: callback,
  },
)
