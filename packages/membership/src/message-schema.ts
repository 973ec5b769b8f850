import { z } from 'zod'
import { isHotMessage } from './hot-messages.ts'
import {
  CLUSTER_LENGTH_MAX,
  HEALTH_MAX,
  MEMBERS_MAX,
  ORDER_LENGTH_MAX,
  ORDERS_MAX,
  PROMISES_MAX,
  VOTERS_MAX,
} from './limits.ts'
import type { Introduction, MembershipMessage, Outstanding } from './messages.ts'
import {
  acceptedSchema,
  addressSchema,
  ballotSchema,
  epochSchema,
  idSchema,
  incarnationSchema,
  nodeSchema,
  notesSchema,
  protocolSchema,
  viewSchema,
  votesSchema,
  weightSchema,
} from './view-schema.ts'

const envelope = {
  cluster: z.string().min(1).max(CLUSTER_LENGTH_MAX),
  clusterId: idSchema.exactOptional(),
  epoch: epochSchema,
  address: addressSchema,
  storageId: idSchema.exactOptional(),
}

const role = z.enum(['member', 'witness'])
const reason = z.string().max(256)
const peers = z.array(nodeSchema).max(MEMBERS_MAX + VOTERS_MAX)
const counter = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER)
const length = z.number().min(0).max(7_200_000)

const outstandingSchema: z.ZodType<Outstanding> = z.object({
  everyoneMs: length,
  members: z
    .array(z.object({ node: nodeSchema, incarnation: incarnationSchema, ms: length }))
    .max(PROMISES_MAX),
})

const introductionSchema: z.ZodType<Introduction> = z.object({
  role,
  votes: votesSchema,
  weight: weightSchema,
  speaks: protocolSchema,
})

const messages = [
  z.object({
    kind: z.literal('heartbeat'),
    ...envelope,
    sequence: counter,
    active: epochSchema,
    leading: ballotSchema.exactOptional(),
    suspects: peers,
    health: z.number().int().min(0).max(HEALTH_MAX),
  }),
  z.object({
    kind: z.literal('support'),
    ...envelope,
    supported: incarnationSchema,
    echo: counter,
    active: epochSchema,
  }),
  z.object({ kind: z.literal('pre-vote'), ...envelope, ballot: ballotSchema }),
  z.object({ kind: z.literal('pre-vote-granted'), ...envelope, ballot: ballotSchema }),
  z.object({
    kind: z.literal('prepare'),
    ...envelope,
    ballot: ballotSchema,
    founding: z.string().max(64).exactOptional(),
  }),
  z.object({
    kind: z.literal('promise'),
    ...envelope,
    ballot: ballotSchema,
    accepted: acceptedSchema.exactOptional(),
    outstanding: outstandingSchema,
    introduction: introductionSchema,
  }),
  z.object({
    kind: z.literal('propose'),
    ...envelope,
    ballot: ballotSchema,
    view: viewSchema,
  }),
  z.object({
    kind: z.literal('accepted'),
    ...envelope,
    ballot: ballotSchema,
    outstanding: outstandingSchema,
  }),
  z.object({ kind: z.literal('overtaken'), ...envelope, promised: ballotSchema }),
  z.object({
    kind: z.literal('commit'),
    ...envelope,
    ballot: ballotSchema,
    view: viewSchema,
  }),
  z.object({ kind: z.literal('installed'), ...envelope, installed: epochSchema }),
  z.object({ kind: z.literal('activate'), ...envelope, active: epochSchema }),
  z.object({ kind: z.literal('view'), ...envelope, view: viewSchema, active: epochSchema }),
  z.object({ kind: z.literal('behind'), ...envelope }),
  z.object({
    kind: z.literal('join'),
    ...envelope,
    role,
    votes: votesSchema,
    weight: weightSchema,
    speaks: protocolSchema,
    unheard: peers,
    formerEra: epochSchema.exactOptional(),
  }),
  z.object({
    kind: z.literal('join-answer'),
    ...envelope,
    outcome: z.enum(['ask-leader', 'wait', 'duplicate', 'refused']),
    leader: z.object({ node: nodeSchema, address: addressSchema }).exactOptional(),
    reason,
  }),
  z.object({ kind: z.literal('heard'), ...envelope }),
  z.object({
    kind: z.literal('leave'),
    ...envelope,
    stage: z.enum(['leaving', 'goodbye']),
    permanent: z.boolean(),
  }),
  z.object({
    kind: z.literal('notes'),
    ...envelope,
    number: counter,
    notes: notesSchema,
  }),
  z.object({
    kind: z.literal('orders'),
    ...envelope,
    orders: z.array(z.string().max(ORDER_LENGTH_MAX)).max(ORDERS_MAX),
  }),
  z.object({ kind: z.literal('nominate'), ...envelope }),
] as const

const schema: z.ZodType<MembershipMessage> = z.discriminatedUnion('kind', messages)

export const MESSAGE_KINDS: ReadonlySet<string> = new Set(
  messages.map(({ shape }) => shape.kind.value),
)

/** A checked message, or `undefined` for anything else. Never throws. */
export function parseMessage(value: unknown): MembershipMessage | undefined {
  return isHotMessage(value) ? value : parseBySchema(value)
}

/** The rule that all messages are held to. */
export function parseBySchema(value: unknown): MembershipMessage | undefined {
  const parsed = schema.safeParse(value)
  return parsed.success ? parsed.data : undefined
}
