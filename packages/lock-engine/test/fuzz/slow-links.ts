import type { Random } from '@holdfast/primitives/internal'
import type { Process } from '../harness/cluster.ts'

/** Links that deliver nothing for a long time, while views come and go and all other links work. */
export class SlowLinks {
  #links: readonly string[] = []

  readonly isFast = (from: Process, to: Process): boolean =>
    !this.#links.includes(`${from.id}>${to.id}`)

  /** Stops one more link, or lets one go on. Returns a line for the trace. */
  change(random: Random, running: readonly Process[], slowMax = 4): string {
    if (random.below(slowMax) < this.#links.length) {
      const freed = random.pick(this.#links)
      this.#links = this.#links.filter((link) => link !== freed)
    } else {
      const [from, to] = [random.pick(running), random.pick(running)]
      if (from !== to) this.#links = [...this.#links, `${from.id}>${to.id}`]
    }
    return `slow links: ${this.#links.join(' ')}`
  }
}
