import { randomBytes } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { command } from '../network/command.ts'
import { addHost, addressOf, LOOPBACK } from '../network/hosts.ts'
import type { Port } from '../network/switch.ts'
import { writeAccessFile } from './access-file.ts'
import type { Certificate } from './certificate.ts'
import { type Daemon, startDaemon } from './daemon.ts'
import { queryStatus, type Status } from './node-status.ts'

/** A node of the cluster, whether or not its process runs. */
export interface Member {
  readonly name: string
  /** The host of the node on the network. A move changes it. */
  port: Port
  /** True for a node that joins later; false for the initial voters. */
  readonly joins: boolean
  readonly dataDir: string
  daemon?: Daemon
}

interface Setup {
  /** The hosts get the ports above this one. */
  readonly base?: Port
  /** The URL of a store, in place of voters. */
  readonly store?: string | undefined
  readonly flags?: readonly string[]
}

/** The size of a node's disk. The record of a node has a few kilobytes. */
const DISK_SIZE = '2m'
const NODE_PORT = 7_400

/**
 * The nodes of the cluster as an operator would list them: which nodes should run, on which hosts, with which
 * flags.
 */
export class NodeSet {
  /** The token of all clients, whose user has limited rights. */
  readonly userToken: string = randomBytes(16).toString('hex')
  readonly #adminToken = randomBytes(16).toString('hex')
  readonly #accessFile: string
  readonly #peerToken = randomBytes(16).toString('hex')
  readonly #members = new Map<string, Member>()
  readonly #folder: string
  readonly #certificate: Certificate
  readonly #setup: Setup
  #lastPort: Port

  constructor(folder: string, certificate: Certificate, setup: Setup = {}) {
    this.#setup = setup
    this.#lastPort = setup.base ?? 0
    this.#folder = folder
    this.#accessFile = writeAccessFile(folder, this.userToken)
    this.#certificate = certificate
  }

  /** All nodes that should be in the cluster now. */
  get members(): readonly Member[] {
    return [...this.#members.values()]
  }

  /** The addresses at which clients on other hosts reach the nodes. */
  get addresses(): readonly string[] {
    return this.members.map(urlOf)
  }

  /** Creates a host and a disk for a new node, and does not start it. */
  async provision({ joins }: { readonly joins: boolean }): Promise<Member> {
    const port = await this.#nextHost()
    const name = `n${port}`
    const dataDir = join(this.#folder, name)
    await mkdir(dataDir)
    await command('mount', '-t', 'tmpfs', '-o', `size=${DISK_SIZE}`, 'none', dataDir)
    const member = { name, port, joins, dataDir }
    this.#members.set(name, member)
    return member
  }

  /** Removes a node that will not come back. */
  decommission(member: Member): void {
    this.#members.delete(member.name)
  }

  async start(member: Member): Promise<void> {
    member.daemon = await startDaemon({
      host: hostOf(member.port),
      flags: this.#flagsOf(member),
      environment: {
        ...process.env,
        // With a shared temporary directory, nodes could prove each other dead as if they were on one host.
        ...(this.#setup.store && { TMPDIR: member.dataDir, XDG_RUNTIME_DIR: member.dataDir }),
        HOLDFAST_CLIENT_TOKEN: this.#adminToken,
        HOLDFAST_ACCESS_FILE: this.#accessFile,
        // With a peer token, a single node would wait for `holdfast init`.
        ...(this.#members.size > 1 && { HOLDFAST_PEER_TOKEN: this.#peerToken }),
      },
      log: join(this.#folder, `${member.name}.log`),
    })
  }

  /** Signals the process. Resolves with how it exited. */
  async end(member: Member, signal: 'SIGKILL' | 'SIGTERM'): Promise<string> {
    if (member.daemon === undefined) return 'not started'
    member.daemon.signal(signal)
    return member.daemon.gone
  }

  /** Moves the node to another host with another address. The node must not run. */
  async move(member: Member): Promise<void> {
    member.port = await this.#nextHost()
  }

  /** Asks a node for its view of the cluster. Returns `undefined` when the node does not answer. */
  readonly ask = (member: Member): Promise<Status | undefined> => {
    const access = { token: this.userToken, certificate: this.#certificate.cert }
    return queryStatus(urlOf(member), access)
  }

  async #nextHost(): Promise<Port> {
    this.#lastPort += 1
    await addHost(hostOf(this.#lastPort), this.#lastPort)
    return this.#lastPort
  }

  #flagsOf(member: Member): readonly string[] {
    const { name, joins, dataDir } = member
    const others = this.members.filter((other) => other.name !== name)
    const peers = others.map((other) => `${other.name}=${peerUrlOf(other)}`).join()
    // The node listens in both nets and on loopback. Its namespace has no other interface.
    const listen = ['--host', '0.0.0.0', '--port', String(NODE_PORT)]
    const hostFlags = [...listen, '--advertise', peerUrlOf(member)]
    const { store, flags = [] } = this.#setup
    const voter = ['--data-dir', dataDir, ...(peers ? ['--peers', peers] : [])]
    const agreement = store === undefined ? voter : ['--store', store]
    const { cert, key } = this.#certificate
    const tls = ['--tls-cert', cert, '--tls-key', key, '--tls-ca', cert]
    const join = joins ? ['--join'] : []
    return ['--name', name, ...agreement, ...hostFlags, ...tls, ...join, ...flags, '--log', 'json']
  }
}

/** The address of a node for the programs on its own host. */
export const LOOPBACK_URL: string = `wss://${LOOPBACK}:${NODE_PORT}`

export const hostOf = (port: Port): string => `host${port}`
export const urlOf = ({ port }: Member): string =>
  `wss://${addressOf(port, 'clients')}:${NODE_PORT}`
export const peerUrlOf = ({ port }: Pick<Member, 'port'>): string =>
  `wss://${addressOf(port, 'peers')}:${NODE_PORT}`
