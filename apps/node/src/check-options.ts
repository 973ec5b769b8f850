import { UNNOTICED_MS_MAX } from '@holdfast/driver'
import { checkTiming, type MembershipTiming, TIMINGS } from '@holdfast/membership'
import { optionFaults } from '@holdfast/primitives'
import { isLoopback } from '@holdfast/transport-ws'
import { NodeError } from './errors.ts'
import { isNodeOptions, isTls } from './option-shapes.ts'
import type { NodeOptions, NodeTls } from './options.ts'

/** The timing in the options; `undefined` when the node uses that of its cluster. */
export function timingOf({ timing }: NodeOptions): MembershipTiming | undefined {
  return typeof timing === 'string' ? TIMINGS[timing] : timing
}

/** Throws `NodeError` with all mistakes in the options, so that the caller can correct them together. */
export function checkOptions(options: NodeOptions): void {
  const wrong = optionFaults(isNodeOptions, options, 'createNode')
  refuse(wrong.length > 0 ? wrong : conflicts(options))
}

/** The same for the certificates that a running node gets. */
export function checkTls(tls: NodeTls): void {
  refuse(optionFaults(isTls, tls, 'renewTls'))
}

function refuse(faults: readonly string[]): void {
  if (faults.length > 0) throw new NodeError(faults.join('; '), { code: 'bad-options' })
}

/** Mistakes in options that have the right types. */
function conflicts(options: NodeOptions): readonly string[] {
  const timing = timingOf(options)
  return [
    ...peerFaults(options),
    ...listenFaults(options),
    ...(timing === undefined ? [] : [...checkTiming(timing), ...guardFaults(timing)]),
  ]
}

function guardFaults({ guardMs }: MembershipTiming): readonly string[] {
  if (guardMs > UNNOTICED_MS_MAX) return []
  return [
    `guardMs must be above ${UNNOTICED_MS_MAX}, the lost time that a node may not notice, not ${guardMs}`,
  ]
}

function listenFaults({ listen, tls, transport }: NodeOptions): readonly string[] {
  const { host = '127.0.0.1' } = listen ?? {}
  if (tls !== undefined || transport !== undefined || isLoopback(host)) return []
  return [
    `tls is needed to listen on ${host}, where other machines come in; or listen on 127.0.0.1`,
  ]
}

function peerFaults(options: NodeOptions): readonly string[] {
  const { name, peers = [], peerToken, join = false, transport } = options
  const faults: string[] = []
  const names = [name, ...peers.map(({ node }) => node)]
  if (new Set(names).size < names.length) faults.push('every node of peers needs a name of its own')
  if (options.witness === true && options.votes === 0) {
    faults.push('witness: it needs a vote, so votes cannot be 0')
  }
  if (join && peers.length === 0) faults.push('join: name at least one node in peers')
  if (peers.length > 0 && peerToken === undefined && transport === undefined) {
    faults.push('peerToken is needed, the same on every node')
  }
  return [...faults, ...tokenFaults(options)]
}

function tokenFaults(options: NodeOptions): readonly string[] {
  const { peerToken, sparePeerToken, clientToken, spareClientToken } = options
  const faults: string[] = []
  const [ofPeers, ofClients] = [
    { peerToken, sparePeerToken },
    { clientToken, spareClientToken },
  ]
  for (const [key, token] of Object.entries({ ...ofPeers, ...ofClients })) {
    if (token !== undefined && !/^[\x21-\x7e]{16,256}$/.test(token)) {
      faults.push(`${key} must be 16 to 256 visible ASCII characters`)
    }
  }
  for (const [key, token] of Object.entries(ofClients)) {
    const [same] = Object.entries(ofPeers).find(([, one]) => one === token) ?? []
    if (token === undefined || same === undefined) continue
    faults.push(`${key} must differ from ${same}, or a client could speak as a node`)
  }
  return faults
}
