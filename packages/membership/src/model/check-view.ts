/**
 * Validates a view from a peer or a disk. Unknown fields are preserved, because nodes forward views and all
 * must have the same one.
 */
import {
  type Check,
  hasShape,
  isFlag,
  isIncarnation,
  isListOf,
  isNodeName,
  isText,
  isUint,
} from '@holdfast/primitives/internal'
import type { Ballot } from './ballot.ts'
import {
  ADDRESS_LENGTH_MAX,
  DATA_LENGTH_MAX,
  FORMER_VOTERS_MAX,
  FOUNDED_MAX,
  GHOSTS_MAX,
  MEMBERS_MAX,
  NAMES_MAX,
  NOTE_LENGTH_MAX,
  NOTES_LENGTH_MAX,
  NOTES_MAX,
  REASON_LENGTH_MAX,
  REPLACED_MAX,
  ROUND_MAX,
  VOTERS_MAX,
  VOTES_MAX,
  WEIGHT_MAX,
} from './limits.ts'
import type { AcceptedView } from './messages.ts'
import { checkStoreTiming } from './store-timing.ts'
import { checkTiming, DURATION_MAX, type MembershipTiming, RHO_MAX } from './timing.ts'
import type {
  FormerTiming,
  FormerVoters,
  Ghost,
  StoreTerms,
  View,
  ViewMember,
  ViewNote,
  ViewVoter,
} from './view.ts'

/** Accepts what `check` accepts, if it also satisfies `rule`. */
function refine<Value>(check: Check<Value>, rule: (value: Value) => boolean): Check<Value> {
  return (value) => check(value) && rule(value as Value)
}

/** A whole number from 1 to `max`. */
const isCount = (max?: number): Check<number> => refine(isUint(max), (count: number) => count > 0)
const isNumber: Check<number> = (value) => Number.isFinite(value)

/** A number from 0 to `max`, fractions allowed. */
export const isUpTo = (max: number): Check<number> =>
  refine(isNumber, (value: number) => value >= 0 && value <= max)

/** A string of 1 to `lengthMax` characters. */
export const isNonEmptyString = (lengthMax: number): Check<string> =>
  refine(isText(lengthMax), (text: string) => text !== '')

export const isEpoch: Check<number> = isUint(ROUND_MAX)
export const isData: Check<string> = isText(DATA_LENGTH_MAX)
export const isAddress: Check<string> = isText(ADDRESS_LENGTH_MAX)
export const isVotes: Check<number> = isUint(VOTES_MAX)
export const isWeight: Check<number> = isUint(WEIGHT_MAX)
export const isProtocol: Check<number> = isCount(1_000_000)
export const isId: Check<string> = isNonEmptyString(64)
export const isBallot: Check<Ballot> = hasShape<Ballot>(
  { round: isCount(ROUND_MAX), node: isNodeName },
  { incarnation: isIncarnation },
)

const isMember = hasShape<ViewMember>(
  {
    node: isNodeName,
    id: isCount(),
    incarnation: isIncarnation,
    joined: isEpoch,
    address: isAddress,
    votes: isVotes,
    weight: isWeight,
    speaks: isProtocol,
    leaving: isFlag,
  },
  { storageId: isId, drained: isFlag, since: isEpoch, data: isData },
)

const isVoter = hasShape<ViewVoter>(
  { node: isNodeName, storageId: isId, votes: isCount(VOTES_MAX), address: isAddress },
  {},
)

const isGhost = hasShape<Ghost>(
  { node: isNodeName, incarnation: isIncarnation },
  { epoch: isEpoch, isReplaced: isFlag, isOver: isFlag, isUnconfirmed: isFlag },
)

const isStoreTerms = refine(
  hasShape<StoreTerms>(
    {
      outageMs: isNumber,
      aloneMs: isNumber,
      widest: isUint(MEMBERS_MAX),
      longestMs: isUpTo(2 * DURATION_MAX),
    },
    { timeline: isId, noExtensions: isFlag, shortMs: isUpTo(2 * DURATION_MAX) },
  ),
  (terms: StoreTerms) => checkStoreTiming(terms).length === 0,
)

const isName = hasShape<View['names'][number]>(
  { node: isNodeName, id: isCount() },
  { address: isAddress },
)

const isTiming = refine(
  hasShape<MembershipTiming>(
    {
      heartbeatMs: isNumber,
      suspectMs: isNumber,
      promiseMs: isNumber,
      rho: isNumber,
      guardMs: isNumber,
      electionMs: isNumber,
      batchMs: isNumber,
      installMs: isNumber,
      retryMs: isNumber,
      notesMs: isNumber,
    },
    { graceMs: isNumber, sessionTimeoutMs: isNumber },
  ),
  (timing: MembershipTiming) => checkTiming(timing).length === 0,
)

const isFormer = hasShape<FormerTiming>(
  { epoch: isEpoch, promiseMs: isUpTo(DURATION_MAX), rho: isUpTo(RHO_MAX) },
  { graceMs: isUpTo(DURATION_MAX), sessionTimeoutMs: isUpTo(DURATION_MAX) },
)

/** A lone surrogate is refused, because codecs change such text. */
const isNote = refine(isNonEmptyString(NOTE_LENGTH_MAX), (text: string) => text.isWellFormed())

/** The notes that one member may propose at once. A view may have no more characters than that in total. */
export const areNotes: Check<readonly string[]> = refine(isListOf(isNote, NOTES_MAX), fitsTogether)

function fitsTogether(texts: readonly string[]): boolean {
  return texts.reduce((sum, text) => sum + text.length, 0) <= NOTES_LENGTH_MAX
}

/** A list in which no node comes twice. */
function isListOfNodes<Item extends { readonly node: string }>(
  check: Check<Item>,
  lengthMax: number,
): Check<Item[]> {
  return refine(
    isListOf(check, lengthMax),
    (items: readonly Pick<Ghost, 'node'>[]) =>
      new Set(items.map((item) => item.node)).size === items.length,
  )
}

const isFormerVoters = hasShape<FormerVoters>(
  { epoch: isEpoch, voters: isListOfNodes(isVoter, VOTERS_MAX) },
  { tieBreaker: isNodeName },
)

/** True when every note is from a view after `lastActive`, and the oldest comes first. */
function hasItsNotes({ epoch, lastActive, notes }: View): boolean {
  let least = lastActive + 1
  for (const note of notes) {
    if (note.epoch < least || note.epoch > epoch) return false
    least = note.epoch
  }
  return fitsTogether(notes.map(({ text }) => text))
}

export const isView: Check<View> = refine(
  hasShape<Omit<View, 'settled'>>(
    {
      clusterId: isId,
      epoch: isCount(ROUND_MAX),
      founded: isUint(FOUNDED_MAX),
      lastActive: isEpoch,
      members: isListOfNodes(isMember, MEMBERS_MAX),
      voters: isListOfNodes(isVoter, VOTERS_MAX),
      protocol: isProtocol,
      timing: isTiming,
      // A view of an older version may be at its limit of members, and each of them may still become a ghost.
      ghosts: isListOf(isGhost, GHOSTS_MAX + MEMBERS_MAX),
      names: isListOfNodes(isName, NAMES_MAX),
      lastId: isUint(),
      notes: isListOf(hasShape<ViewNote>({ epoch: isEpoch, text: isNote }, {}), NOTES_MAX),
      replaces: isListOf(isId, REPLACED_MAX),
      reason: isText(REASON_LENGTH_MAX),
    },
    {
      votersMax: isCount(VOTERS_MAX),
      tieBreaker: isNodeName,
      former: isFormer,
      formerVoters: isListOf(isFormerVoters, FORMER_VOTERS_MAX),
      store: isStoreTerms,
    },
  ),
  (view: View) => view.voters.length > 0 === (view.store === undefined) && hasItsNotes(view),
)

export const isAccepted: Check<AcceptedView> = hasShape<AcceptedView>(
  { ballot: isBallot, view: isView },
  {},
)
