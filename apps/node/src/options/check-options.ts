import { UNNOTICED_MS_MAX } from '@holdfast/driver'
import { checkTiming, type MembershipTiming } from '@holdfast/membership'
import { TIMINGS } from '@holdfast/membership/internal'
import { isLoopback } from '@holdfast/transport-ws/internal'
import { NodeError } from './errors.ts'
import { optionsSchema, tlsSchema } from './option-schema.ts'
import type { NodeOptions, NodeStoreOptions, NodeTls } from './options.ts'
import { validationErrors } from './validation-errors.ts'

/** The timing in the options; `undefined` when the node uses that of its cluster. */
export function timingOf({ timing }: NodeOptions): MembershipTiming | undefined {
  return typeof timing === 'string' ? TIMINGS[timing] : timing
}

/** True when other nodes can join this one. A custom transport may authenticate them itself. */
export function admitsPeers({ peerToken, sparePeerToken, transport }: NodeOptions): boolean {
  return (peerToken ?? sparePeerToken ?? transport) !== undefined
}

/** Throws one `NodeError` listing all validation errors, so that the caller can fix them together. */
export function checkOptions(options: NodeOptions): void {
  const wrong = validationErrors(optionsSchema, options, 'createNode')
  refuse(wrong.length > 0 ? wrong : conflicts(options))
}

/** Validates replacement certificates for a running node in the same way. */
export function checkTls(tls: NodeTls): void {
  refuse(validationErrors(tlsSchema, tls, 'renewTls'))
}

function refuse(errors: readonly string[]): void {
  if (errors.length > 0) throw new NodeError(errors.join('; '), { code: 'bad-options' })
}

/** Semantic errors in options that passed the schema. */
function conflicts(options: NodeOptions): readonly string[] {
  const timing = timingOf(options)
  return [
    ...peerErrors(options),
    ...storeOptionErrors(options),
    ...((options.sessionTimeoutMs ?? 0) > (options.limits?.sessionLeaseMs ?? Infinity)
      ? ['sessionTimeoutMs must not exceed sessionLeaseMs, which ends a silent session']
      : []),
    ...(options.socketPath !== undefined && options.transport !== undefined
      ? ['socketPath: a transport of your own listens by itself; leave one out']
      : []),
    ...missingOptions(
      {
        peers: options.peers ?? [],
        join: options.join ?? false,
        host: options.listen?.host ?? '127.0.0.1',
        // A custom transport encrypts by itself, and may also authenticate its peers.
        hasPeerToken: (options.peerToken ?? options.transport ?? options.store) !== undefined,
        hasTls: (options.tls ?? options.transport ?? options.store) !== undefined,
      },
      { peerToken: 'the same one', tls: 'tls' },
    ),
    ...(timing === undefined ? [] : [...checkTiming(timing), ...guardErrors(timing)]),
    ...(timing?.graceMs === undefined
      ? []
      : ['timing.graceMs: no longer an option; use the session timeout, sessionTimeoutMs']),
  ]
}

function guardErrors({ guardMs }: MembershipTiming): readonly string[] {
  if (guardMs > UNNOTICED_MS_MAX) return []
  return [
    `guardMs must be above ${UNNOTICED_MS_MAX}, the lost time that a node may not notice, not ${guardMs}`,
  ]
}

interface Requirements {
  readonly peers: readonly unknown[]
  readonly join: boolean
  readonly host: string
  readonly hasPeerToken: boolean
  readonly hasTls: boolean
}

/**
 * One error per missing option that another requires. `give` says how to supply it: as an option or a flag.
 */
export function missingOptions(
  { peers, join, host, hasPeerToken, hasTls }: Requirements,
  give: { readonly peerToken: string; readonly tls: string },
): readonly string[] {
  const errors: string[] = []
  if (peers.length > 0 && !hasPeerToken) {
    errors.push(
      `peerToken is missing: nodes need one in common; give ${give.peerToken} on every node`,
    )
  }
  if (join && peers.length === 0) {
    errors.push('join: there is nobody to join; name at least one node in peers')
  }
  if (!hasTls && !isLoopback(host)) {
    const problem = `host: other machines come in at ${host}, which needs TLS`
    errors.push(`${problem}: give ${give.tls}, or listen on 127.0.0.1`)
  }
  return errors
}

type StoreSettings = Pick<NodeOptions, 'peers' | 'join' | 'witness' | 'tieBreaker' | 'votersMax'> &
  Omit<NodeStoreOptions, 'store'> & { readonly store?: unknown }

/** One error per option that does not fit the membership mode, store or voters. */
export function storeOptionErrors(given: StoreSettings): readonly string[] {
  const { store, aloneMs = 0 } = given
  // The daemon checks its settings first with a URL, and then with the store.
  const outageMs: number = given.outageMs ?? Object(store).defaultOutageMs ?? 60_000
  const isGiven = (key: keyof StoreSettings): boolean =>
    key === 'peers' ? Boolean(given.peers?.length) : Boolean(given[key])
  if (store === undefined) {
    return (['outageMs', 'aloneMs', 'exclusiveName'] as const)
      .filter(isGiven)
      .map((key) => `${key}: needs a store`)
  }
  const errors = (['peers', 'join', 'witness', 'tieBreaker', 'votersMax'] as const)
    .filter(isGiven)
    .map(
      (key) =>
        `${key}: a cluster with a store has no voters, and finds its nodes itself; leave it out`,
    )
  return aloneMs > outageMs
    ? [...errors, `aloneMs must not exceed outageMs, which is ${outageMs}`]
    : errors
}

function peerErrors(options: NodeOptions): readonly string[] {
  const { name, peers = [] } = options
  const errors: string[] = []
  const names = [name, ...peers.map(({ node }) => node)]
  if (new Set(names).size < names.length) errors.push('every node of peers needs a name of its own')
  if (options.witness === true && options.votes === 0) {
    errors.push('witness: it needs a vote, so votes cannot be 0')
  }
  return [...errors, ...tokenErrors(options), ...storelessErrors(options)]
}

/** Setups without a store that would lose data, or run two clusters. Tests may have them. */
function storelessErrors(options: NodeOptions): readonly string[] {
  const { store, quickStart, dataDir, votes } = options
  if (store !== undefined || quickStart === true) return []
  if (admitsPeers(options)) {
    if (votes === 0 || dataDir !== undefined) return []
    return ['dataDir is missing: give each voter its own directory, or use a store']
  }
  if (!process.getBuiltinModule('node:cluster').isWorker) return []
  return ['each worker of node:cluster would be its own cluster: give all one store']
}

function tokenErrors(options: NodeOptions): readonly string[] {
  const { peerToken, sparePeerToken, clientToken, spareClientToken } = options
  const errors: string[] = []
  const trustsPeers = options.transport !== undefined && (peerToken ?? options.store) === undefined
  if (options.accessFile !== undefined && trustsPeers) {
    errors.push(
      'accessFile: with a custom transport give peerToken, or a user could speak as a node',
    )
  }
  const [ofPeers, ofClients] = [
    { peerToken, sparePeerToken },
    { clientToken, spareClientToken },
  ]
  for (const [key, token] of Object.entries(ofClients)) {
    const [same] = Object.entries(ofPeers).find(([, one]) => one === token) ?? []
    if (token === undefined || same === undefined) continue
    errors.push(`${key} must differ from ${same}, or a client could speak as a node`)
  }
  return errors
}
