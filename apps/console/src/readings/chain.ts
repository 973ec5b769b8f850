/** Follows the waits from one lock on, for the drawing. */
import type { LockReport, ResourceName } from '@holdfast/client'
import { visible } from '@holdfast/session'
import type { Arrow, Box, Chain } from '../model/answers.ts'
import { type Step, WaitGraph } from '../waits/circles.ts'
import { keyOf, keyOfSession, nameOfSession, type Wait } from '../waits/waits.ts'
import { linkOf, shortProgramOf } from './rows.ts'
import type { Look } from './use.ts'

/** How many arrows of one kind leave or reach one box. The arrows of a circle do not count. */
const FAN_MAX = 3
const BOXES_MAX = 40

/** `locks` are those of the resource. They show its holders when no call waits. */
export function chainOf(resource: ResourceName, locks: readonly LockReport[], look: Look): Chain {
  const drawing = new Drawing(look)
  const key = drawing.addLock(resource)
  const waits = look.waits.filter(({ call }) => keyOf(call.resource) === key)
  if (waits.length > 0) drawing.follow(waits)
  else drawing.followHolders(locks.filter(({ granted }) => granted !== undefined))
  return { name: linkOf(resource).name, ...drawing.finish() }
}

class Drawing {
  readonly #graph: WaitGraph
  /** The step of each call that is in a circle. */
  readonly #steps: ReadonlyMap<LockReport, Step>
  readonly #boxes = new Map<string, Box>()
  readonly #arrows = new Map<string, Arrow>()
  /** The waits to draw. Drawing one adds those of its blockers. */
  readonly #due = new Set<Wait>()
  #hasMore = false

  constructor({ waits, sessions, circles }: Look) {
    this.#graph = new WaitGraph(waits, sessions)
    this.#steps = new Map(circles.flat().map((step) => [step.call, step]))
  }

  addLock(resource: ResourceName): string {
    const { key, name } = linkOf(resource)
    this.#boxes.set(key, { id: key, key, title: name, detail: '' })
    return key
  }

  follow(waits: readonly Wait[]): void {
    for (const wait of this.#choose(waits, ({ call }) => this.#steps.has(call))) this.#due.add(wait)
  }

  followHolders(holders: readonly LockReport[], inCircle?: LockReport): void {
    for (const holder of this.#choose(holders, (one) => one === inCircle)) {
      const words = `${holder.orphan === true ? 'orphan' : 'held'} in ${holder.granted}`
      // During a conversion the report has the time of the conversion.
      const time = holder.queue === 'granted' ? { forMs: holder.forMs } : {}
      const [from, to] = [this.addLock(holder.resource), this.#addProgram(holder)]
      this.#addArrow({ from, to, words, ...time, isInCircle: holder === inCircle })
      if (holder.orphan !== true) this.#followSession(to)
    }
  }

  finish(): Omit<Chain, 'name'> {
    for (const wait of this.#due) {
      if (this.#boxes.size < BOXES_MAX) this.#addWait(wait)
      else this.#hasMore = true
    }
    const [boxes, arrows] = [[...this.#boxes.values()], [...this.#arrows.values()]]
    return { boxes, arrows, hasMore: this.#hasMore }
  }

  #followSession(from: string): void {
    const waits = this.#graph.waitsOf(from)
    this.follow(waits)
    for (const wait of waits) {
      if (keyOfSession(wait.call) === from || !this.#due.has(wait)) continue
      const isInCircle = this.#steps.has(wait.call)
      this.#addArrow({ from, to: this.#addProgram(wait.call), words: 'runs', isInCircle })
    }
  }

  #addWait({ call, holders, behind }: Wait): void {
    const step = this.#steps.get(call)
    const isInCircle = step !== undefined
    const [from, to] = [this.#addProgram(call), this.addLock(call.resource)]
    this.#addArrow({ from, to, words: `wants ${call.wanted}`, forMs: call.forMs, isInCircle })
    this.followHolders(holders, step?.blocker)
    if (behind === undefined) return
    this.#addArrow({ from, to: this.#addProgram(behind), words: 'queues behind', isInCircle })
    this.follow(this.#graph.waitsOf(keyOfSession(behind)).filter((wait) => wait.call === behind))
  }

  #addProgram(lock: LockReport): string {
    const id = keyOfSession(lock)
    const { host, pid } = lock.program ?? {}
    const facts = [nameOfSession(lock), pid && `pid ${pid}`, host && visible(host)]
    const detail = facts.filter(Boolean).join(' · ')
    this.#boxes.set(id, { id, title: shortProgramOf(lock), detail })
    return id
  }

  /** Two boxes have one arrow in each direction. That of a circle wins. */
  #addArrow(arrow: Arrow): void {
    const ends = JSON.stringify([arrow.from, arrow.to])
    if (arrow.isInCircle || !this.#arrows.has(ends)) this.#arrows.set(ends, arrow)
  }

  #choose<Item>(all: readonly Item[], isInCircle: (item: Item) => boolean): readonly Item[] {
    const chosen = all.filter((item, at) => at < FAN_MAX || isInCircle(item))
    if (chosen.length < all.length) this.#hasMore = true
    return chosen
  }
}
