/**
 * A second cluster on the machine of a world. It has the same name and database, and another table. Its single node
 * and its register are the shipped ones, and it restarts again and again.
 */
import { type Directory, RegisterCore } from '@holdfast/membership/internal'
import { createNodeMachine, type NodeInput } from '@holdfast/node/internal/machine'
import type { Random } from '@holdfast/primitives/internal'
import { Violation } from '../../checkers/checker.ts'
import { eraOfWorld } from '../node-program.ts'
import type { World } from '../world.ts'
import type { SimHost } from './sim-host.ts'
import { CLUSTER, SimStore } from './sim-store.ts'

const NAME = 'neighbour'

export class Neighbour {
  readonly #world: World
  readonly #random: Random
  readonly #store: SimStore
  /** The files that it has created. */
  readonly #files = new Set<string>()
  #host: SimHost | undefined
  #give: (input: NodeInput) => void = () => undefined

  constructor(world: World) {
    this.#world = world
    this.#random = world.simulation.random(NAME)
    this.#store = new SimStore(world.simulation, world.options.store?.latencyMs ?? 0)
  }

  /** Kills its process, if one runs, and starts the next. */
  start(): void {
    const { options, simulation, registers } = this.#world
    const host = registers.startNeighbour()
    const [tmp, pod] = [this.#watched(host.tmp, 'tmp'), this.#watched(host.pod, 'pod')]
    const register = new RegisterCore(CLUSTER, { ...host, tmp, pod }, false)
    const { outageMs = 0, aloneMs = 0 } = options.store ?? {}
    const incarnation = this.#random.hex16()
    // The host creates its socket.
    this.#files.add(`pod/${incarnation}`)
    const machine = createNodeMachine({
      membership: {
        cluster: CLUSTER,
        self: { node: NAME, incarnation, address: NAME, votes: 0 },
        ...{ store: { outageMs, aloneMs }, genesis: [], seeds: [], inMemory: true, listenMs: 0 },
        ...{ timing: options.timing, random: this.#random },
        // Its views are ahead of the world's.
        founded: eraOfWorld(options, simulation.now) + 1_000,
      },
    })
    const isRunning = (): boolean => this.#host === host
    const give = (input: NodeInput): void => {
      if (!isRunning()) return
      machine.handle(input, simulation.now)
      for (const output of machine.drain()) {
        if (output.kind === 'stopped') register.close()
        if (output.kind !== 'register-request') continue
        const caller = { node: NAME, request: output, refuses: host.refuses, isRunning }
        this.#store.serve(register.answer(output), { ...caller, onAnswer: give })
      }
    }
    const tick = (): void => {
      give({ kind: 'tick' })
      if (isRunning() && !machine.stopped) simulation.after(options.timing.heartbeatMs / 4, tick)
    }
    this.#host = host
    this.#give = give
    tick()
  }

  leave(): void {
    this.#give({ kind: 'leave' })
  }

  /** Fails the world when the neighbour changes a file that it has not created. */
  #watched(directory: Directory, place: string): Directory {
    const touch = (name: string): string => {
      const path = `${place}/${name}`
      if (!this.#files.has(path) && directory.read(name) !== undefined)
        throw new Violation('register', `another cluster changes the file ${path}`)
      this.#files.add(path)
      return name
    }
    return {
      names: () => directory.names(),
      read: (name) => directory.read(name),
      write: (name, text) => directory.write(touch(name), text),
      remove: (name) => directory.remove(touch(name)) && this.#files.delete(`${place}/${name}`),
    }
  }
}
