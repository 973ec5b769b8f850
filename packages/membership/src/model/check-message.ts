/** Validates peer messages. Unknown fields are allowed. */
import {
  hasShape,
  isFlag,
  isIncarnation,
  isListOf,
  isNodeName,
  isOneOf,
  isOpenUnion,
  isText,
  isUint,
  type Shapes,
} from '@holdfast/primitives/internal'
import {
  areNotes,
  isAccepted,
  isAddress,
  isBallot,
  isData,
  isEpoch,
  isId,
  isNonEmptyString,
  isProtocol,
  isUpTo,
  isView,
  isVotes,
  isWeight,
} from './check-view.ts'
import {
  ADMIN_COMMAND_LENGTH_MAX,
  ADMIN_COMMANDS_MAX,
  CLUSTER_LENGTH_MAX,
  LATENESS_MAX,
  LEASE_GRANTS_MAX,
  MEMBERS_MAX,
  VOTERS_MAX,
} from './limits.ts'
import type {
  Destination,
  Envelope,
  Introduction,
  MembershipMessage,
  MessageBody,
  Outstanding,
} from './messages.ts'

const isEnvelope = hasShape<Envelope>(
  { cluster: isNonEmptyString(CLUSTER_LENGTH_MAX), epoch: isEpoch, address: isAddress },
  { clusterId: isId, storageId: isId, polled: isUint() },
)

const arePeers = isListOf<string>(isNodeName, MEMBERS_MAX + VOTERS_MAX)
const isSerial = isUint(10 ** 14)
const isDuration = isUpTo(7_200_000)

const isLeaseGrant = hasShape<Outstanding['members'][number]>(
  { node: isNodeName, incarnation: isIncarnation, ms: isDuration },
  {},
)
const outstanding = hasShape<Outstanding>(
  { everyoneMs: isDuration, members: isListOf(isLeaseGrant, LEASE_GRANTS_MAX) },
  {},
)

const introduction = {
  role: isOneOf(['member', 'witness']),
  votes: isVotes,
  weight: isWeight,
  speaks: isProtocol,
}

const bodies: Shapes<MessageBody> = {
  heartbeat: [
    { sequence: isUint(), active: isEpoch, suspects: arePeers, lateness: isUint(LATENESS_MAX) },
    {
      leading: isBallot,
      poll: isUint(),
      outstanding,
      data: isData,
      isHandingOver: isFlag,
      hasNoStore: isFlag,
      lacked: isSerial,
      serial: isSerial,
      timeline: isId,
      confirmed: isId,
    },
  ],
  support: [
    { supported: isIncarnation, echo: isUint(), active: isEpoch },
    { writeAgeMs: isDuration },
  ],
  'pre-vote': [{ ballot: isBallot }, { isUrgent: isFlag }],
  'pre-vote-granted': [{ ballot: isBallot }, {}],
  prepare: [{ ballot: isBallot }, { founding: isText(64) }],
  promise: [
    {
      ballot: isBallot,
      outstanding,
      introduction: hasShape<Introduction>(introduction, { data: isData }),
    },
    { accepted: isAccepted },
  ],
  propose: [{ ballot: isBallot, view: isView }, {}],
  accepted: [{ ballot: isBallot, outstanding }, {}],
  preempted: [{ promised: isBallot }, {}],
  commit: [{ ballot: isBallot, view: isView }, {}],
  installed: [{ installed: isEpoch }, {}],
  activate: [{ active: isEpoch }, {}],
  view: [{ view: isView, active: isEpoch }, {}],
  behind: [{}, {}],
  join: [
    { ...introduction, unheard: arePeers },
    { formerEra: isEpoch, data: isData },
  ],
  'join-answer': [
    { outcome: isOneOf(['ask-leader', 'wait', 'duplicate', 'refused']), reason: isText(256) },
    { leader: hasShape<Destination>({ node: isNodeName, address: isAddress }, {}) },
  ],
  knock: [{ wants: isId }, {}],
  written: [{ knocker: isIncarnation, serial: isSerial }, {}],
  heard: [{}, {}],
  exited: [{}, { hadClients: isFlag }],
  leave: [{ stage: isOneOf(['leaving', 'goodbye']), permanent: isFlag }, {}],
  notes: [{ number: isUint(), notes: areNotes }, {}],
  orders: [{ orders: isListOf(isText(ADMIN_COMMAND_LENGTH_MAX), ADMIN_COMMANDS_MAX) }, {}],
  nominate: [{}, {}],
}

const isBody = isOpenUnion(bodies)

export const MESSAGE_KINDS: ReadonlySet<string> = new Set(Object.keys(bodies))

/** A checked message, or `undefined` for anything else. Never throws. */
export function parseMessage(value: unknown): MembershipMessage | undefined {
  return isBody(value) && isEnvelope(value) ? (value as MembershipMessage) : undefined
}
