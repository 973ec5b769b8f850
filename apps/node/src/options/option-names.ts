/** The names in `option-schema.ts`, for code that must not load the schema. A test compares the two. */
import {
  knownOptions,
  type OptionNames,
  optionNames,
  optionNamesOf,
} from '@holdfast/primitives/internal'
import { isClientLimits } from '@holdfast/session/internal'

const ENDPOINT = optionNames('host port')

export const OF_TLS: OptionNames = optionNames('cert key ca')

export const OF_NODE: OptionNames = optionNames(
  `name cluster socketPath advertise votes weight join quickStart witness tieBreaker votersMax store
  outageMs aloneMs exclusiveName dataDir clientToken peerToken spareClientToken sparePeerToken
  accessFile sessionTimeoutMs transport fence onEvent`,
  {
    listen: ENDPOINT,
    http: ENDPOINT,
    peers: optionNames('node address votes'),
    tls: OF_TLS,
    timing: optionNames(`heartbeatMs suspectMs promiseMs rho guardMs electionMs batchMs installMs
      retryMs notesMs graceMs sessionTimeoutMs`),
    limits: optionNames(`sessionLeaseMs drainMs sessionsMax locksMax heldCallsMax
      reportedLocksMax sessionCallsMax channelsMax clientUnreadMax allUnreadMax`),
    clientLimits: optionNamesOf(isClientLimits),
  },
)

const OF_CONNECT: OptionNames = optionNames(
  'name reconnect onCallbackError detectDeadlocks trackWork mayBlockMs clock',
)

const OF_LEAVE = optionNames('permanent withinMs')

/** Throws `TypeError` for an option that a session in this process does not have. */
export function connectOptions<Options>(given: Options): Options {
  return knownOptions(given, OF_CONNECT, 'the connect of an embedded node')
}

/** Throws `TypeError` for an unknown option. */
export function leaveOptions(given: unknown): { permanent: boolean; withinMs: number } {
  // As a listener, `leave` gets the name of a signal.
  const options = typeof given === 'object' ? knownOptions(given, OF_LEAVE, 'leave') : {}
  const { permanent = false, withinMs = 0 } = Object(options)
  return { permanent, withinMs }
}

export const OF_EMBED: OptionNames = new Map([
  ...OF_NODE,
  ...optionNames('detectDeadlocks closeOn drainMs leaveMs reuse thread lazy', {
    connect: OF_CONNECT,
  }),
])
