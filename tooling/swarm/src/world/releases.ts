import type { Packet } from '@holdfast/node/internal/machine'
import type { NodeName, Random } from '@holdfast/primitives'
import { asNextRelease } from '../base/next-release.ts'
import { withoutReservations } from '../base/without-reservations.ts'
import type { SwarmOptions } from './options.ts'

/** Imitates nodes of other releases by rewriting their packets. */
export class Releases {
  readonly #options: SwarmOptions
  readonly #newer = new Set<NodeName>()
  readonly #older = new Set<NodeName>()

  constructor(options: SwarmOptions) {
    this.#options = options
  }

  start(node: NodeName, random: Random, isBootstrapped: boolean): void {
    const { mixed, downgrades } = this.#options
    this.#newer.delete(node)
    if (mixed && random.fork('release').chance(1, 2)) this.#newer.add(node)
    const wasOlder = this.#older.delete(node)
    if (!wasOlder && isBootstrapped && downgrades === node) this.#older.add(node)
  }

  protocolsOf(node: NodeName, random: Random): { oldest: number; newest: number } | undefined {
    const isOlder = this.#options.lacksTables === node && random.fork('tables').chance(1, 2)
    return isOlder ? { oldest: 2, newest: 2 } : undefined
  }

  translate(from: NodeName, to: NodeName, packet: Packet): Packet {
    if (this.#older.has(from) || this.#older.has(to)) return withoutReservations(packet)
    return this.#newer.has(from) ? asNextRelease(packet) : packet
  }
}
