import { type Incarnation, isIncarnation, isNodeName, type NodeName } from '@holdfast/primitives'
import { z } from 'zod'
import type { Ballot } from './ballot.ts'
import {
  ADDRESS_LENGTH_MAX,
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
import { checkTiming, LENGTH_MAX, type MembershipTiming, RHO_MAX } from './timing.ts'
import type { FormerTiming, Ghost, View, ViewMember, ViewNote, ViewVoter } from './view.ts'

export const nodeSchema: z.ZodType<NodeName> = z.string().max(64).refine(isNodeName)
export const incarnationSchema: z.ZodType<Incarnation> = z.string().max(16).refine(isIncarnation)
export const epochSchema: z.ZodType<number> = z.number().int().min(0).max(ROUND_MAX)
export const addressSchema: z.ZodType<string> = z.string().max(ADDRESS_LENGTH_MAX)
export const votesSchema: z.ZodType<number> = z.number().int().min(0).max(VOTES_MAX)
export const weightSchema: z.ZodType<number> = z.number().int().min(0).max(WEIGHT_MAX)
export const protocolSchema: z.ZodType<number> = z.number().int().min(1).max(1_000_000)
export const idSchema: z.ZodType<string> = z.string().min(1).max(64)

export const ballotSchema: z.ZodType<Ballot> = z.object({
  round: z.number().int().min(1).max(ROUND_MAX),
  node: nodeSchema,
})

/**
 * Loose objects keep the fields that this release does not know. Nodes pass views on, and all must have the
 * same view.
 */
const memberSchema: z.ZodType<ViewMember> = z.looseObject({
  node: nodeSchema,
  id: z.number().int().min(1),
  incarnation: incarnationSchema,
  joined: epochSchema,
  address: addressSchema,
  votes: votesSchema,
  storageId: idSchema.exactOptional(),
  weight: weightSchema,
  speaks: protocolSchema,
  leaving: z.boolean(),
  drained: z.boolean().exactOptional(),
})

const voterSchema: z.ZodType<ViewVoter> = z.looseObject({
  node: nodeSchema,
  storageId: idSchema,
  votes: z.number().int().min(1).max(VOTES_MAX),
  address: addressSchema,
})

const ghostSchema: z.ZodType<Ghost> = z.looseObject({
  node: nodeSchema,
  incarnation: incarnationSchema,
})

const timingSchema: z.ZodType<MembershipTiming> = z
  .looseObject({
    heartbeatMs: z.number(),
    suspectMs: z.number(),
    promiseMs: z.number(),
    rho: z.number(),
    guardMs: z.number(),
    electionMs: z.number(),
    batchMs: z.number(),
    installMs: z.number(),
    retryMs: z.number(),
    notesMs: z.number(),
  })
  .refine((timing) => checkTiming(timing).length === 0)

const formerSchema: z.ZodType<FormerTiming> = z.looseObject({
  epoch: epochSchema,
  promiseMs: z.number().min(0).max(LENGTH_MAX),
  rho: z.number().min(0).max(RHO_MAX),
})

/** A lone surrogate would be refused, because codecs change such text. */
const noteSchema: z.ZodType<string> = z
  .string()
  .min(1)
  .max(NOTE_LENGTH_MAX)
  .refine((text) => text.isWellFormed())

/** The notes that one member may propose at once. A view may have no more characters than that in total. */
export const notesSchema: z.ZodType<readonly string[]> = z
  .array(noteSchema)
  .max(NOTES_MAX)
  .refine(fitsTogether)

const viewNoteSchema: z.ZodType<ViewNote> = z.looseObject({ epoch: epochSchema, text: noteSchema })

function fitsTogether(texts: readonly string[]): boolean {
  return texts.reduce((sum, text) => sum + text.length, 0) <= NOTES_LENGTH_MAX
}

function hasUniqueNodes(items: readonly { readonly node: NodeName }[]): boolean {
  return new Set(items.map((item) => item.node)).size === items.length
}

/** True when every note is from a view after `settled`, and the oldest comes first. */
function hasItsNotes({ epoch, settled, notes }: View): boolean {
  let least = settled + 1
  for (const note of notes) {
    if (note.epoch < least || note.epoch > epoch) return false
    least = note.epoch
  }
  return fitsTogether(notes.map(({ text }) => text))
}

export const viewSchema: z.ZodType<View> = z
  .looseObject({
    clusterId: idSchema,
    epoch: epochSchema.refine((epoch) => epoch >= 1),
    founded: z.number().int().min(0).max(FOUNDED_MAX),
    settled: epochSchema,
    members: z.array(memberSchema).max(MEMBERS_MAX).refine(hasUniqueNodes),
    voters: z.array(voterSchema).min(1).max(VOTERS_MAX).refine(hasUniqueNodes),
    votersMax: z.number().int().min(1).max(VOTERS_MAX).exactOptional(),
    tieBreaker: nodeSchema.exactOptional(),
    protocol: protocolSchema,
    timing: timingSchema,
    former: formerSchema.exactOptional(),
    // A view of an older version may be at its limit of members, and each of them may still become a ghost.
    ghosts: z.array(ghostSchema).max(GHOSTS_MAX + MEMBERS_MAX),
    names: z
      .array(
        z.looseObject({
          node: nodeSchema,
          id: z.number().int().min(1),
          address: addressSchema.exactOptional(),
        }),
      )
      .max(NAMES_MAX)
      .refine(hasUniqueNodes),
    lastId: z.number().int().min(0),
    notes: z.array(viewNoteSchema).max(NOTES_MAX),
    replaces: z.array(idSchema).max(REPLACED_MAX),
    reason: z.string().max(REASON_LENGTH_MAX),
  })
  .refine(hasItsNotes)

export const acceptedSchema: z.ZodType<AcceptedView> = z.object({
  ballot: ballotSchema,
  view: viewSchema,
})
