/**
 * The table of daemon settings, with each one's parser, schema, default and help text. Flags and environment
 * variables are derived from it.
 */
import { readAddresses } from '@holdfast/client/internal'
import { readJsonObject, readPath } from '@holdfast/driver/internal'
import {
  readList,
  readMillis,
  readPlain,
  readSwitch,
  readWhole,
  readWord,
} from '@holdfast/primitives/internal'
import * as z from 'zod'
import {
  flag,
  oneOf,
  optionFields,
  peerSchema,
  port,
  timingName,
  whole,
} from '../options/option-schema.ts'
import { levels } from './log-messages.ts'
import type { NodeSettings } from './node-settings.ts'

/** A setting of the node. Its flag and its variable have the same name as its key. */
export interface Setting {
  readonly key: keyof NodeSettings
  /** The description for `--help`. */
  readonly about: string
  /** The schema of the option of `createNode`, or a narrower one. Its description has the allowed values. */
  readonly schema: z.ZodType
  /** Takes the place of `schema` with a custom transport, whose addresses have any form. */
  readonly customSchema?: z.ZodType
  /** Parses the user's string. Returns `undefined` if it is invalid. */
  readonly read: (text: string) => unknown
  readonly defaultValue?: unknown
  /** True for a flag without a value. */
  readonly isSwitch?: true
}

/** How a setting is read and checked. */
type Kind = Omit<Setting, 'key' | 'about'>

const number = (schema: z.ZodType): Kind => ({ schema, read: readWhole })
const word = (schema: z.ZodType): Kind => ({ schema, read: readWord })
const millis = (schema: z.ZodType): Kind => ({
  schema: schema.describe(`${schema.description} (ms), or a time such as 5s`),
  // Without a unit, `10.000` may mean ten thousand.
  read: (text) => readWhole(text) ?? readMillis(text, 'none'),
})
const path = (what: string): Kind => ({
  schema: z.string().min(1).max(4_096).describe(what),
  read: readPath,
})
const isOn: Kind = { schema: flag, read: readSwitch, defaultValue: false, isSwitch: true }
const name: Kind = { schema: optionFields.name, read: readPlain }
const host = word(z.string().min(1).max(255).describe('a host name or an IP address'))
// Quotes may be a part of a token.
const secret: Kind = { schema: optionFields.clientToken, read: (text) => text.trim() }

const address = z
  .string()
  .transform((typed) => readAddresses([typed])[0]?.replace(/\/$/, '') ?? '')
  .pipe(z.string().regex(/^(wss?:\/\/[^/\s]+|(tcp|tls):\/\/[^/\s]+:\d+|unix:\/.+)$/))
  .describe('an address such as wss://n1.example.org:7400')
const votes = z
  .preprocess((given) => readWhole(String(given)) ?? given, optionFields.votes)
  .default(1)
  .describe(`${optionFields.votes.description}`)
const peer = peerSchema.extend({ address, votes })
const anyAddress = z.string().min(1).max(256).describe('an address of the transport')

/** All settings, in the order of `--help` and of the reference. */
export const settings: readonly Setting[] = [
  { key: 'name', about: 'the name of this node, which is required unless it has a store', ...name },
  {
    key: 'store',
    about:
      'a URL such as postgres://..., etcd://..., kubernetes: or sqlite:FILE; the node then needs no name, peers or folder',
    schema: z
      .string()
      .regex(/^(postgres(ql)?:\/\/|etcds?:\/\/|sqlite:).+$|^kubernetes:.*$/)
      .describe('a URL that begins with postgres://, etcd://, etcds://, kubernetes: or sqlite:'),
    read: (text) => text.trim(),
  },
  {
    key: 'outageMs',
    about:
      'how long nodes continue without the store, and wait after all have crashed, ms (default 60000)',
    ...millis(optionFields.outageMs),
  },
  {
    key: 'singleNodeOutageMs',
    about:
      'the same for a single node, or while one is dead; the wait after most have crashed, ms (default 10000)',
    ...millis(optionFields.aloneMs),
  },
  {
    key: 'exclusiveName',
    about:
      'with a store: the last process with this name has surely ended, so take its place in seconds',
    schema: flag,
    read: readSwitch,
    isSwitch: true,
  },
  {
    key: 'serviceAddress',
    about:
      'with a store: the address of all nodes, such as their Service; do not start while a node there uses another store',
    schema: address,
    customSchema: anyAddress,
    read: readPlain,
  },
  {
    key: 'cluster',
    about: 'the name of the cluster (default "holdfast")',
    ...name,
    defaultValue: 'holdfast',
  },
  {
    key: 'host',
    about:
      'the address to listen on (default 127.0.0.1; any other needs TLS or a store; with a store the default is the address from which this machine reaches the store)',
    ...host,
    defaultValue: '127.0.0.1',
  },
  {
    key: 'port',
    about:
      'the port to listen on (default 7400; 0 takes a free one; so does a node with a store when 7400 is taken)',
    ...number(port),
    defaultValue: 7_400,
  },
  {
    key: 'socketPath',
    about: 'a Unix socket to listen on, too; programs use the address unix:PATH',
    ...path('a file'),
  },
  {
    key: 'advertise',
    about: 'the address that others dial (default: the one listened on)',
    schema: address,
    customSchema: anyAddress,
    read: readPlain,
  },
  {
    key: 'transport',
    about: 'the module of a custom transport, which takes the place of host, port and TLS',
    ...path('a file or a package'),
  },
  {
    key: 'transportOptions',
    about: 'the options of that module, as a JSON object',
    schema: z.record(z.string(), z.unknown()).describe('a JSON object'),
    read: readJsonObject,
  },
  {
    key: 'peers',
    about: 'the nodes, with or without this one: NAME=ADDRESS,... or NAME*VOTES=ADDRESS,...',
    schema: z
      .array(peer)
      .max(100)
      .describe('a list such as n2=ws://127.0.0.1:7401,n3=ws://127.0.0.1:7402'),
    customSchema: z
      .array(peer.extend({ address: anyAddress }))
      .max(100)
      .describe('a list such as n2=ADDRESS,n3=ADDRESS'),
    defaultValue: [],
    read: asPeers,
  },
  {
    key: 'votes',
    about: 'the votes of this node (default 1; 0 = a member without a say)',
    ...number(optionFields.votes),
    defaultValue: 1,
  },
  {
    key: 'weight',
    about: 'the share of the names that this node masters (default 1; 0 = none)',
    ...number(optionFields.weight),
    defaultValue: 1,
  },
  { key: 'witness', about: 'only vote: hold no locks and serve no clients', ...isOn },
  {
    key: 'tieBreaker',
    about: 'the node that wins an even split of the votes; the same on every first voter',
    ...name,
  },
  {
    key: 'votersMax',
    about: 'how many nodes vote, the others stand by (default 5); the same on every first voter',
    ...number(optionFields.votersMax),
  },
  {
    key: 'permanent',
    about: 'at a graceful shutdown, remove this node from the voters: it will not come back',
    ...isOn,
  },
  {
    key: 'join',
    about: 'join a cluster that exists, rather than being one of its first voters',
    ...isOn,
  },
  {
    key: 'quickStart',
    about: 'for tests: bootstrap a cluster without waiting 11 s for the locks of an earlier one',
    ...isOn,
  },
  {
    key: 'dataDir',
    about: 'the folder of this node alone (default .holdfast/NAME; a node with a store needs none)',
    ...path('a folder'),
  },
  {
    key: 'timing',
    about:
      'for a new cluster: default, fast (quiet local network) or wan, the same on every node (default "default")',
    ...word(timingName),
  },
  {
    key: 'sessionTimeoutMs',
    about: 'for a new cluster: how long a silent program keeps its locks, ms (default 10000)',
    ...millis(whole(0, 10_000)),
  },
  {
    key: 'clientToken',
    about:
      'the client token, a secret that programs must show (default: made at the first start, in the data folder)',
    ...secret,
  },
  {
    key: 'peerToken',
    about: 'the peer token, a secret that nodes must show to each other; the same on every node',
    ...secret,
  },
  { key: 'clientTokenFile', about: 'a file that has the client token', ...path('a file') },
  { key: 'peerTokenFile', about: 'a file that has the peer token', ...path('a file') },
  {
    key: 'secondaryClientToken',
    about: 'a second client token, while you change the first',
    ...secret,
  },
  {
    key: 'secondaryPeerToken',
    about: 'a second peer token, while you change the first',
    ...secret,
  },
  {
    key: 'accessFile',
    about: 'a JSON file with users, their access tokens and their rights; see holdfast add-user',
    ...path('a file'),
  },
  {
    key: 'tlsCert',
    about: 'the file of the TLS certificate, PEM',
    ...path('a file'),
  },
  { key: 'tlsKey', about: 'the file of its private key, PEM', ...path('a file') },
  {
    key: 'tlsCa',
    about: 'the file of the authority that other nodes are signed by, PEM',
    ...path('a file'),
  },
  {
    key: 'sessionLeaseMs',
    about: 'idle timeout of a client; also caps the session timeout, ms (default 10000)',
    ...millis(whole(500, 600_000)),
    defaultValue: 10_000,
  },
  {
    key: 'shutdownTimeoutMs',
    about: 'how long a graceful shutdown may take unless locks are still moving, ms (default 5000)',
    ...millis(whole(0, 600_000)),
    defaultValue: 5_000,
  },
  {
    key: 'locksMax',
    about: 'how many locks this node takes (default: by the memory that its process may use)',
    ...number(whole(1, 100_000_000)),
  },
  {
    key: 'httpPort',
    about: 'the port for /livez, /readyz and /metrics (default: 100 above the port, or a free one)',
    ...number(port),
  },
  {
    key: 'httpHost',
    about: 'the address to tell health and metrics at, without encryption (default 127.0.0.1)',
    ...host,
    defaultValue: '127.0.0.1',
  },
  {
    key: 'log',
    about: 'the format of the log: text or json (default text)',
    ...word(oneOf(['text', 'json'])),
    defaultValue: 'text',
  },
  {
    key: 'logLevel',
    about: 'debug, info, warn or error; what matters less is left out (default info)',
    schema: oneOf(levels),
    read: (text) => readWord(text).replace(/^warning$/, 'warn'),
    defaultValue: 'info',
  },
]

/** The flag of a key: `--session-lease-ms` for `sessionLeaseMs`. */
export function flagOf(key: string): string {
  return `--${key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
}

/** The variable of a key: `HOLDFAST_SESSION_LEASE_MS` for `sessionLeaseMs`. */
export function variableOf(key: string): string {
  return `HOLDFAST_${key.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`
}

function asPeers(text: string): unknown {
  const entries = readList(text.replace(/\s*([=*])\s*/g, '$1'))
  const peers = entries.map((entry) => {
    const match = /^([^=*]+)(?:\*(\d+))?=(.+)$/.exec(entry)
    if (match === null) return undefined
    const [, node, votes, address] = match
    return { node, address, ...(votes === undefined ? {} : { votes: Number(votes) }) }
  })
  return peers.includes(undefined) ? undefined : peers
}

/** A setting in the form of a command line. */
export interface SettingFlag {
  readonly key: string
  readonly flag: string
  readonly about: string
  readonly isSwitch: boolean
}

/** The settings of a node as flags, for a command line of another program. */
export const settingFlags: readonly SettingFlag[] = settings.map(({ key, about, isSwitch }) => ({
  key,
  about,
  flag: flagOf(key),
  isSwitch: isSwitch === true,
}))

/** The settings that stop a node, each with its successor. */
export const REMOVED_SETTINGS: ReadonlyMap<string, keyof NodeSettings | undefined> = new Map([
  ['leaveMs', 'shutdownTimeoutMs'],
  ['aloneMs', 'singleNodeOutageMs'],
  ['spareClientToken', 'secondaryClientToken'],
  ['sparePeerToken', 'secondaryPeerToken'],
  ['graceMs', 'sessionTimeoutMs'],
  ['restartMs', undefined],
  ['skipRehearsal', undefined],
])

/** The flags of the removed settings. */
export const removedFlags: readonly string[] = [...REMOVED_SETTINGS.keys()].map(flagOf)
