/** The names in `option-schema.ts`, for code that must not load the schema. A test compares the two. */
import { type OptionNames, optionNames, optionNamesOf } from '@holdfast/primitives/internal'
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
    limits: optionNames(`sessionLeaseMs drainMs restartMs sessionsMax locksMax heldCallsMax
      reportedLocksMax sessionCallsMax channelsMax clientUnreadMax allUnreadMax`),
    clientLimits: optionNamesOf(isClientLimits),
  },
)

export const OF_CONNECT: OptionNames = optionNames(
  'name reconnect onCallbackError detectDeadlocks trackWork backUpFirst mayBlockMs',
)

export const OF_EMBED: OptionNames = new Map([
  ...OF_NODE,
  ...optionNames('detectDeadlocks closeOn drainMs leaveMs reuse thread lazy', {
    connect: OF_CONNECT,
  }),
])
