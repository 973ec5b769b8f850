/**
 * The type and range of each node option, for `createNode` and the daemon's settings. Unknown keys are
 * rejected: a mistyped `dataDir` would start a node without persistence, and a mistyped `tls.ca` one that
 * requires no peer certificates. Each schema's description lists the valid values, phrased to follow "must
 * be".
 */
import { TIMINGS } from '@holdfast/membership/internal'
import { isNodeName, option } from '@holdfast/primitives/internal'
import { CLIENT_LIMITS } from '@holdfast/session'
import { isTransportOption } from '@holdfast/transport/internal/sockets'
import * as z from 'zod'
import type { NodeOptions, NodePeer, NodeTls } from './options.ts'

/** A schema for each field of a type. The compiler reports a missing one. */
type Fields<Type> = Readonly<Record<keyof Type, z.ZodType>>

export function whole(least: number, most: number): z.ZodType {
  return z.int().min(least).max(most).describe(`a whole number from ${least} to ${most}`)
}

export function oneOf(choices: readonly string[]): z.ZodType {
  return z.enum(choices).describe(choices.join(', ').replace(/, (?=[^,]*$)/, ' or '))
}

const each = (keys: object, schema: z.ZodType): z.ZodObject =>
  z.strictObject(Object.fromEntries(Object.keys(keys).map((key) => [key, schema])))

const text = z.string().describe('a text')
const callback = z.custom(option.callback).describe('a function')
const pem = z.custom(option.pem).describe('a text or bytes in PEM')
// `z.number()` refuses Infinity, which stands for no limit.
const amount = z.custom(option.limit).describe('a number, 0 or more')
const name = z.custom(isNodeName).describe('1 to 64 characters of a-z A-Z 0-9 . _ -')
const votes = whole(0, 100)
const token = z
  .string()
  .regex(/^[\x21-\x7e]{16,256}$/)
  .describe('a text of 16 to 256 visible ASCII characters, without spaces or line breaks')

export const flag: z.ZodType = z.boolean().describe('true or false')
export const port: z.ZodType = whole(0, 65_535)
export const timingName: z.ZodType = oneOf(Object.keys(TIMINGS))

export const peerSchema: z.ZodObject = z.strictObject({
  node: name,
  address: text,
  votes: votes.optional(),
} satisfies Fields<NodePeer>)

export const tlsSchema: z.ZodType = z.strictObject({
  cert: pem,
  key: pem,
  ca: pem.optional(),
} satisfies Fields<NodeTls>)

const limitFields: Fields<NonNullable<NodeOptions['limits']>> = {
  sessionLeaseMs: whole(1, 3_600_000),
  drainMs: amount,
  sessionsMax: amount,
  locksMax: amount,
  heldCallsMax: amount,
  reportedLocksMax: amount,
  sessionCallsMax: amount,
  channelsMax: amount,
  clientUnreadMax: amount,
  allUnreadMax: amount,
}

function isStore(value: unknown): boolean {
  const { description, check, read, swap, close } = Object(value)
  return typeof description === 'string' && [check, read, swap, close].every(option.callback)
}

const endpoint = z.strictObject({ host: text, port }).partial()

export const optionFields: Fields<NodeOptions> = {
  name,
  cluster: name,
  listen: endpoint,
  socketPath: text,
  advertise: text,
  peers: z.array(peerSchema).describe('a list'),
  votes,
  weight: whole(0, 10),
  join: flag,
  quickStart: flag,
  witness: flag,
  tieBreaker: name,
  votersMax: whole(1, 32),
  store: z.custom(isStore).describe('a store such as postgres(pool) of @holdfast/store-postgres'),
  outageMs: whole(1_000, 3_600_000),
  aloneMs: whole(1_000, 3_600_000),
  exclusiveName: flag,
  dataDir: text,
  clientToken: token,
  peerToken: token,
  spareClientToken: token,
  sparePeerToken: token,
  accessFile: text,
  tls: tlsSchema,
  timing: z
    .union([
      timingName,
      each(TIMINGS.default, amount).extend({
        graceMs: amount.optional(),
        sessionTimeoutMs: amount.optional(),
      }),
    ])
    .describe(
      `${Object.keys(TIMINGS).join(', ')}, or an object with the numbers ${Object.keys(TIMINGS.default).join(', ')}`,
    ),
  sessionTimeoutMs: whole(0, 10_000),
  limits: z.strictObject(limitFields).partial(),
  clientLimits: each(CLIENT_LIMITS, amount).partial(),
  transport: z
    .custom(isTransportOption)
    .describe('a module, { module, options }, or a function that creates a transport'),
  fence: callback,
  http: endpoint,
  onEvent: callback,
}

export const optionsSchema: z.ZodType = z.strictObject(optionFields).partial().extend({ name })
