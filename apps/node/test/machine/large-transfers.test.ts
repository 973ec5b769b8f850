/**
 * The transfers of a recovery must fit into frames, although `transferRecordsMax` counts their entries and not their bytes.
 */
import { createPacketCodec } from '@holdfast/transport'
import { expect, test } from 'vitest'
import type { NodeInput } from '../../src/machine/index.ts'
import { MachineCluster, named } from './cluster.ts'

const names = ['n1', 'n2', 'n3']

/** Packets go as frames, as over every real transport. */
class FramedCluster extends MachineCluster {
  readonly oversized: unknown[] = []
  readonly #codec = createPacketCodec()

  override give(name: string, input: NodeInput): void {
    if (input.kind !== 'packet') {
      super.give(name, input)
      return
    }
    const { frames, oversized } = this.#codec.encode(input.packet as never)
    this.oversized.push(...oversized)
    for (const frame of frames) {
      const decoded = this.#codec.decode(frame)
      if (!decoded.ok) throw new Error(`a bad frame: ${decoded.reason}`)
      super.give(name, { ...input, packet: decoded.value as never })
    }
  }
}

/** A byte of a name in other letters than English ones: two bytes on the wire. */
const pad = '\u00d0'

/** n1 has 40 locks on names of that length, three levels deep, with values of 1,024 bytes; n2, their master, dies. */
function recovers(nameBytes: number): { readonly recovered: boolean; readonly oversized: number } {
  // Without weight n1 masters nothing new: what it has to tell of its locks goes to n3.
  const cluster = new FramedCluster(names, { n1: 0 }).ready()
  const [one, two] = [cluster.session('n1'), cluster.session('n2')]
  const terms = (name: string) => ({ ...named(name.padEnd(nameBytes, pad)), useValue: true })
  // The first user is the master.
  cluster.take('n2', two, 1, { ...terms('root'), mode: 'NL' })
  cluster.take('n1', one, 1, { ...terms('root'), mode: 'NL' })
  cluster.take('n1', one, 2, { ...terms('b'), mode: 'NL', parent: 1 })
  for (let lock = 3; lock < 43; lock += 1) {
    cluster.take('n1', one, lock, { ...terms(`${lock}`), parent: 2 })
    const value = new Uint8Array(1_024).fill(lock)
    const flags = { noQueue: false, queueFair: false, useValue: true, value }
    const call = cluster.call('n1', one, { kind: 'convert', lock, mode: 'PR', ...flags })
    cluster.runUntil(() => cluster.isGranted('n1', one, call), 2_000)
  }
  cluster.crash('n2')
  cluster.run(60_000)
  const epoch = cluster.machine('n3').view?.epoch ?? 0
  expect(epoch).toBeGreaterThan(1)
  const recovered = cluster.at('n3', 'recovered', epoch) !== undefined
  return { recovered, oversized: cluster.oversized.length }
}

test('transfers of locks on the longest names arrive, and the cluster recovers', () => {
  expect(recovers(250)).toEqual({ recovered: true, oversized: 0 })
})
