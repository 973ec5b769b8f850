import { UNNOTICED_MS_MAX } from '@holdfast/driver'
import { checkTiming, type MembershipTiming, TIMINGS } from '@holdfast/membership'
import { isNodeName, nearestName } from '@holdfast/primitives'
import { isLoopback } from '@holdfast/transport-ws'
import { NodeError } from './errors.ts'
import type { NodeOptions } from './options.ts'

/** The timing in the options; `undefined` when the node uses that of its cluster. */
export function timingOf({ timing }: NodeOptions): MembershipTiming | undefined {
  return typeof timing === 'string' ? TIMINGS[timing] : timing
}

/** Throws `NodeError` with all mistakes in the options, so that the caller can correct them together. */
export function checkOptions(options: NodeOptions): void {
  const timing = timingOf(options)
  const faults = [
    ...unknownOptions(options),
    ...nameFaults(options),
    ...peerFaults(options),
    ...listenFaults(options),
    ...(timing === undefined ? [] : [...checkTiming(timing), ...guardFaults(timing)]),
  ]
  if (faults.length > 0) throw new NodeError(faults.join('; '), { code: 'bad-options' })
}

const known: Readonly<Record<keyof NodeOptions, true>> = {
  name: true,
  cluster: true,
  listen: true,
  advertise: true,
  peers: true,
  votes: true,
  weight: true,
  join: true,
  witness: true,
  tieBreaker: true,
  votersMax: true,
  dataDir: true,
  clientToken: true,
  peerToken: true,
  tls: true,
  timing: true,
  limits: true,
  clientLimits: true,
  transport: true,
  fence: true,
  http: true,
  onEvent: true,
}

/** A mistyped `dataDir` or `peers` would start a node that forgets, or a cluster of its own. */
function unknownOptions(options: NodeOptions): readonly string[] {
  return Object.keys(options)
    .filter((key) => !Object.hasOwn(known, key))
    .map((key) => {
      const meant = /^(host|port)$/.test(key)
        ? `listen.${key}`
        : nearestName(key, Object.keys(known))
      return `there is no option ${key}${meant === undefined ? '' : `; did you mean ${meant}?`}`
    })
}

function guardFaults({ guardMs }: MembershipTiming): readonly string[] {
  if (guardMs > UNNOTICED_MS_MAX) return []
  return [
    `guardMs must be above ${UNNOTICED_MS_MAX}, the lost time that a node may not notice, not ${guardMs}`,
  ]
}

function nameFaults(options: NodeOptions): readonly string[] {
  const { name, cluster = 'holdfast', votes = 1, weight = 1 } = options
  const { votersMax = 5, witness = false, tieBreaker } = options
  const faults: string[] = []
  const rule = 'must be 1 to 64 characters of a-z A-Z 0-9 . _ -'
  if (!isNodeName(name)) faults.push(`name ${rule}`)
  if (!isNodeName(cluster)) faults.push(`cluster ${rule}`)
  if (!Number.isSafeInteger(votes) || votes < 0 || votes > 100) {
    faults.push('votes must be a whole number from 0 to 100')
  }
  if (!Number.isSafeInteger(votersMax) || votersMax < 1 || votersMax > 32) {
    faults.push('votersMax must be a whole number from 1 to 32')
  }
  if (witness && votes === 0) faults.push('witness: it needs a vote, so votes cannot be 0')
  if (tieBreaker !== undefined && !isNodeName(tieBreaker)) faults.push(`tieBreaker ${rule}`)
  if (!Number.isSafeInteger(weight) || weight < 0 || weight > 10) {
    faults.push('weight must be a whole number from 0 to 10')
  }
  return faults
}

function listenFaults({ listen, tls, transport }: NodeOptions): readonly string[] {
  const { host = '127.0.0.1' } = listen ?? {}
  if (tls !== undefined || transport !== undefined || isLoopback(host)) return []
  return [
    `tls is needed to listen on ${host}, where other machines come in; or listen on 127.0.0.1`,
  ]
}

function peerFaults(options: NodeOptions): readonly string[] {
  const { name, peers = [], peerToken, join = false, transport, clientToken } = options
  const faults: string[] = []
  const names = [name, ...peers.map(({ node }) => node)]
  if (new Set(names).size < names.length) faults.push('every node of peers needs a name of its own')
  if (!peers.every(({ node }) => isNodeName(node))) faults.push('a name in peers is no node name')
  if (join && peers.length === 0) faults.push('join: name at least one node in peers')
  if (peers.length > 0 && peerToken === undefined && transport === undefined) {
    faults.push('peerToken is needed, the same on every node')
  }
  for (const [key, token] of Object.entries({ peerToken, clientToken })) {
    if (token !== undefined && !/^[\x21-\x7e]{16,256}$/.test(token)) {
      faults.push(`${key} must be 16 to 256 visible ASCII characters`)
    }
  }
  if (peerToken !== undefined && peerToken === clientToken) {
    faults.push('clientToken must differ from peerToken, or a client could speak as a node')
  }
  return faults
}
