import { readAddresses } from '@holdfast/client'
import { z } from 'zod'
import { levels } from './log-words.ts'
import type { NodeSettings, PeerSetting } from './node-settings.ts'

/** A setting of the node. Its flag and its variable have the same name as its key. */
export interface Setting {
  readonly key: keyof NodeSettings
  /** The allowed values, in words that follow "must be". */
  readonly expects: string
  /** The description for `--help`. */
  readonly about: string
  readonly schema: z.ZodType<unknown>
  /** Turns the text of a flag or a variable into a value. Returns the text itself when it cannot. */
  readonly read: (text: string) => unknown
  /** True for a flag without a value. */
  readonly isSwitch?: true
}

const switchWords = new Map([
  ['true', true],
  ['yes', true],
  ['1', true],
  ['', true],
  ['false', false],
  ['no', false],
  ['0', false],
])

/** How a setting is read and checked. */
type Kind = Pick<Setting, 'expects' | 'schema' | 'read' | 'isSwitch'>

const text = (expects: string, schema: z.ZodType<unknown>): Kind => ({
  expects,
  schema,
  read: (given) => given,
})
const whole = (least: number, most: number): Kind => ({
  expects: `a whole number from ${least} to ${most}`,
  schema: z.number().int().min(least).max(most),
  read: (given) => (/^\d+$/.test(given) ? Number(given) : given),
})
const absent = (kind: Kind): Kind => ({ ...kind, schema: kind.schema.exactOptional() })
const usually = (value: unknown, kind: Kind): Kind => ({
  ...kind,
  schema: kind.schema.default(value),
})
const isOn: Kind = usually(false, {
  expects: 'true or false',
  schema: z.boolean(),
  read: (given) => switchWords.get(given) ?? given,
  isSwitch: true,
})

const nodeName = z.string().regex(/^[a-zA-Z0-9._-]{1,64}$/)
const address = z.string().regex(/^wss?:\/\/[^/\s]+$/)
const peer: z.ZodType<PeerSetting> = z.strictObject({
  node: nodeName,
  address: z
    .string()
    .transform((typed) => readAddresses([typed])[0] ?? '')
    .pipe(address),
  votes: z.number().int().min(0).max(100).default(1),
})
const name = text('1 to 64 characters of a-z A-Z 0-9 . _ -', nodeName)
const host = text('a host name or an IP address', z.string().min(1).max(255))
const path = z.string().min(1).max(4_096)
const secret = text('a secret of 16 to 256 characters', z.string().min(16).max(256))

export const settings: readonly Setting[] = [
  { key: 'name', about: 'the name of this node', ...name },
  {
    key: 'cluster',
    about: 'the name of the cluster (default "holdfast")',
    ...usually('holdfast', name),
  },
  {
    key: 'host',
    about: 'the address to listen on (default 127.0.0.1; any other needs TLS)',
    ...usually('127.0.0.1', host),
  },
  {
    key: 'port',
    about: 'the port to listen on (default 7400; 0 takes a free one)',
    ...usually(7_400, whole(0, 65_535)),
  },
  {
    key: 'advertise',
    about: 'the address that others dial (default: the one listened on)',
    ...absent(text('an address such as wss://n1.example.org:7400', address)),
  },
  {
    key: 'peers',
    about: 'the nodes, with or without this one: NAME=ADDRESS,... or NAME*VOTES=ADDRESS,...',
    expects: 'a list such as n2=ws://127.0.0.1:7401,n3=ws://127.0.0.1:7402',
    schema: z.array(peer).max(100).default([]),
    read: asPeers,
  },
  {
    key: 'votes',
    about: 'the votes of this node (default 1; 0 = a member without a say)',
    ...usually(1, whole(0, 100)),
  },
  {
    key: 'weight',
    about: 'the share of the names that this node masters (default 1; 0 = none)',
    ...usually(1, whole(0, 10)),
  },
  { key: 'witness', about: 'only vote: hold no locks and serve no clients', ...isOn },
  {
    key: 'tieBreaker',
    about: 'the node that wins an even split of the votes; the same on every first voter',
    ...absent(name),
  },
  {
    key: 'votersMax',
    about: 'how many nodes vote, the others stand by (default 5); the same on every first voter',
    ...absent(whole(1, 32)),
  },
  {
    key: 'permanent',
    about: 'at an orderly stop, remove this node from the voters: it will not come back',
    ...isOn,
  },
  {
    key: 'join',
    about: 'join a cluster that exists, rather than being one of its first voters',
    ...isOn,
  },
  {
    key: 'quickStart',
    about: 'for tests: found a cluster without waiting 10 s for the locks of an earlier one',
    ...isOn,
  },
  {
    key: 'skipRehearsal',
    about: 'start with less processor time; the first locks are slower then',
    ...isOn,
  },
  {
    key: 'dataDir',
    about: 'the folder of this node alone (default .holdfast/NAME)',
    ...absent(text('a folder', path)),
  },
  {
    key: 'timing',
    about: 'for a new cluster: default, fast (quiet local network) or wan, the same on every node',
    ...absent(text('default, fast or wan', z.enum(['default', 'fast', 'wan']))),
  },
  {
    key: 'clientToken',
    about: 'what clients must show (default: made at the first start, in the data folder)',
    ...absent(secret),
  },
  {
    key: 'peerToken',
    about: 'what nodes must show to each other; the same on every node',
    ...absent(secret),
  },
  {
    key: 'spareClientToken',
    about: 'what clients may show instead, while you change their token',
    ...absent(secret),
  },
  {
    key: 'sparePeerToken',
    about: 'what nodes may show instead, while you change their token',
    ...absent(secret),
  },
  {
    key: 'tlsCert',
    about: 'the file of the TLS certificate, PEM',
    ...absent(text('a file', path)),
  },
  { key: 'tlsKey', about: 'the file of its private key, PEM', ...absent(text('a file', path)) },
  {
    key: 'tlsCa',
    about: 'the file of the authority that other nodes are signed by, PEM',
    ...absent(text('a file', path)),
  },
  {
    key: 'sessionLeaseMs',
    about: 'how long a client without locks may be silent, ms (default 10000)',
    ...usually(10_000, whole(500, 600_000)),
  },
  {
    key: 'restartMs',
    about:
      'how long programs keep their locks while a node without peers restarts, ms (default 10000)',
    ...usually(10_000, whole(0, 10_000)),
  },
  {
    key: 'leaveMs',
    about: 'how long an orderly stop may take unless locks are still moving, ms (default 5000)',
    ...usually(5_000, whole(0, 600_000)),
  },
  {
    key: 'locksMax',
    about: 'how many locks this node takes (default: by the memory that its process may use)',
    ...absent(whole(1, 100_000_000)),
  },
  {
    key: 'httpPort',
    about: 'the port for /livez, /readyz and /metrics (default: 100 above the port, or a free one)',
    ...absent(whole(0, 65_535)),
  },
  {
    key: 'httpHost',
    about: 'the address to tell health and metrics at, without encryption (default 127.0.0.1)',
    ...usually('127.0.0.1', host),
  },
  {
    key: 'log',
    about: 'text or json (default text)',
    ...usually('text', text('text or json', z.enum(['text', 'json']))),
  },
  {
    key: 'logLevel',
    about: 'debug, info, warn or error; what matters less is left out (default info)',
    ...usually('info', text('debug, info, warn or error', z.enum(levels))),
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
  const entries = text.split(',').filter((entry) => entry !== '')
  const peers = entries.map((entry) => {
    const match = /^([^=*]+)(?:\*(\d+))?=(.+)$/.exec(entry.trim())
    if (match === null) return undefined
    const [, node, votes, address] = match
    return { node, address, ...(votes === undefined ? {} : { votes: Number(votes) }) }
  })
  return peers.includes(undefined) ? text : peers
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
