/** Gives each process the shipped register, on a simulated host, and checks its answers against the truth. */

import {
  type RegisterAnswer,
  RegisterCore,
  type RegisterRequest,
  type SharedRecord,
} from '@holdfast/membership/internal'
import { acceptChannel } from '@holdfast/node/internal/accept'
import type { Instant, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { MEMBER_PROGRAM } from '@holdfast/session/internal'
import type { WorldNode } from '../../base/world-node.ts'
import { Violation } from '../../checkers/checker.ts'
import type { SwarmOptions } from '../options.ts'
import { createHost, SimDirectory, type SimHost } from './sim-host.ts'
import { CLUSTER, type SimStore, type Time } from './sim-store.ts'

interface Site {
  readonly options: SwarmOptions
  readonly simulation: Time
  readonly nodes: readonly WorldNode[]
  readonly store: SimStore
  readonly otherStores: ReadonlyMap<NodeName, SimStore>
  readonly farNodes: ReadonlySet<NodeName>
}

/** It outlasts the incarnations that stop by themselves. */
interface Process {
  readonly host: SimHost
  readonly register: RegisterCore
  readonly isOnLoopback: boolean
}

/** How far the clocks of two pods are apart. */
const UPTIME_STEP_MS = 1e6

export class Registers {
  readonly #site: Site
  readonly #random: Random
  readonly #processes = new Map<NodeName, Process>()
  readonly #directories = new Map<string, SimDirectory>()
  readonly #withClients = new Set<string | undefined>()
  /** When each write began, by its stamp. */
  readonly #writes = new Map<string | undefined, Instant>()
  #neighbour: SimHost | undefined
  #starts = 0

  constructor(site: Site) {
    this.#site = site
    this.#random = site.simulation.random('registers')
  }

  of(node: WorldNode): Process {
    const process = this.#processes.get(node.name) ?? this.#start(node)
    this.#processes.set(node.name, process)
    return process
  }

  /** Lets the node's shipped code accept a client. Only that code records the client in the PID file. */
  acceptClient(node: WorldNode, name = ''): void {
    if (this.#site.options.store === undefined) return
    const ignore = (): void => undefined
    // The program of a member relies on no lease of this node.
    const gateway = {
      accept: () => name === MEMBER_PROGRAM || this.#withClients.add(node.incarnation),
    }
    const acceptors = { peers: { accept: ignore }, gateway, register: this.of(node).register }
    acceptChannel({ remote: { role: 'client', node: name }, close: ignore }, acceptors)
  }

  noteEnd({ name, incarnation = '' }: WorldNode, why: 'crash' | 'stop'): void {
    if (why === 'crash') this.#processes.delete(name)
    else this.#processes.get(name)?.register.noteEnd({ node: name, incarnation })
  }

  serve(node: WorldNode, request: RegisterRequest): void {
    const { simulation } = this.#site
    const process = this.of(node)
    if (request.swap !== undefined) this.#writes.set(request.swap.next.stamp, simulation.now)
    this.#storeOf(node).serve(process.register.answer(request), {
      node: node.name,
      request,
      refuses: process.host.refuses,
      isRunning: () => this.#processes.get(node.name) === process,
      onAnswer: (answer) => {
        if (node.incarnation !== request.by?.incarnation) return
        this.#checkNearby(process, request, answer)
        node.give({ ...answer, timeOfDay: simulation.now })
      },
    })
  }

  /** The host of a process of another cluster on the shared machine. Its last process dies. */
  startNeighbour(): SimHost {
    this.#starts += 1
    const setup = {
      tmp: this.#directory('tmp of machine'),
      pod: this.#directory('pod of machine'),
      ...{ pid: this.#starts, pidNamespace: 'machine', clockId: 'machine' },
      now: () => this.#site.simulation.now,
      place: () => 'elsewhere',
      mark: () => 'elsewhere',
      tableSupport: { hasRows: true },
    }
    this.#neighbour = createHost(setup, this.#random, this.#living)
    return this.#neighbour
  }

  readonly #living = (): readonly SimHost[] =>
    Array.from(this.#processes.values(), (one) => one.host).concat(this.#neighbour ?? [])

  #storeOf({ name }: WorldNode): SimStore {
    return this.#site.otherStores.get(name) ?? this.#site.store
  }

  #start(node: WorldNode): Process {
    const { options, otherStores, farNodes, nodes, simulation } = this.#site
    const { sharesMachine, keepsPods, tmp = 'new', isOnLoopback = false } = options.store ?? {}
    const { name } = node
    const isNear = sharesMachine === true && !otherStores.has(name) && !farNodes.has(name)
    this.#starts += 1
    const [fresh, index] = [String(this.#starts), nodes.indexOf(node) + 1]
    // Pods that share a volume are the harder to tell apart, the closer their clocks are.
    const stepMs = tmp === 'shared' ? options.timing.promiseMs : UPTIME_STEP_MS
    // As on Linux, a restarted container has the namespace number and the PID of the last one.
    const site = isNear
      ? { tmp: 'machine', pod: 'machine', id: 'machine', pid: this.#starts, offsetMs: 0 }
      : {
          tmp: { new: fresh, kept: name, shared: 'volume' }[tmp],
          pod: keepsPods ? name : fresh,
          ...{ id: name, pid: index, offsetMs: index * stepMs },
        }
    const setup = {
      tmp: this.#directory(`tmp of ${site.tmp}`),
      pod: this.#directory(`pod of ${site.pod}`),
      ...{ pid: site.pid, pidNamespace: site.id, clockId: site.id },
      now: () => simulation.now + site.offsetMs,
      place: () => this.#storeOf(node).addressOf(name),
      mark: options.store?.hasNeighbour || options.seed % 7 > 2 ? (): string => 'own' : undefined,
      tableSupport: {
        hasRows: hasRows(options),
        writeLimit: options.store?.writeLimit,
      },
    }
    const host = createHost(setup, this.#random, this.#living)
    const register = new RegisterCore(CLUSTER, host, false)
    if (isNear && isOnLoopback) register.noteLoopback()
    return { host, register, isOnLoopback: isNear && isOnLoopback }
  }

  #directory(name: string): SimDirectory {
    const directory = this.#directories.get(name) ?? new SimDirectory()
    this.#directories.set(name, directory)
    return directory
  }

  #checkNearby(process: Process, { swap }: RegisterRequest, answer: RegisterAnswer): void {
    const { nodes, simulation } = this.#site
    const { dead = [], ageMs } = answer.nearby ?? {}
    for (const { node, incarnation, hadClients } of dead) {
      if (nodes.some((one) => one.incarnation === incarnation))
        fail(`${node} runs, and counts as dead`)
      if (!hadClients && this.#withClients.has(incarnation))
        fail(`the clients of ${node} are unknown`)
    }
    if (ageMs === undefined || process.isOnLoopback) return
    const record = answer.outcome === 'found' ? (answer.record as SharedRecord) : swap?.next
    const trueMs = simulation.now - (this.#writes.get(record?.stamp) ?? Number.NaN)
    if (!(Math.abs(ageMs - trueMs) < 0.01)) fail(`a write of ${trueMs} ms ago has the age ${ageMs}`)
  }
}

function fail(sentence: string): never {
  throw new Violation('register', sentence)
}

/** False for a store that keeps all tickets in one record. */
export function hasRows({ seed }: { readonly seed: number }): boolean {
  return (seed % 103) % 3 !== 2
}
