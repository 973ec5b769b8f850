import type { Packet } from '@holdfast/node/internal/machine'
import type { NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { asNextRelease } from '../base/next-release.ts'
import type { SwarmOptions } from './options.ts'

/** Imitates nodes of the next release by rewriting their packets. */
export class Releases {
  readonly #options: SwarmOptions
  readonly #newer = new Set<NodeName>()

  constructor(options: SwarmOptions) {
    this.#options = options
  }

  start(node: NodeName, random: Random): void {
    const { mixed } = this.#options
    this.#newer.delete(node)
    if (mixed && random.fork('release').chance(1, 2)) this.#newer.add(node)
  }

  translate(from: NodeName, packet: Packet): Packet {
    return this.#newer.has(from) ? asNextRelease(packet) : packet
  }
}
