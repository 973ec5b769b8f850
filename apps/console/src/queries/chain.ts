/** Builds the wait-for graph starting at one lock, for the drawing. */
import type { LockReport } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import { isStandby } from '@holdfast/lock-engine/internal'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import type { Arrow, Box, Chain, LockLink } from '../model/responses.ts'
import { WaitGraph } from '../waits/cycles.ts'
import { keyOfSession, nameOfSession } from '../waits/keys.ts'
import { isAuxiliary, kindOf, modeOf, rowNameOf } from '../waits/kinds.ts'
import { pathFrom } from '../waits/path.ts'
import { partOf, rowKeyOf } from '../waits/semaphores.ts'
import { countOf, type Summary, usageOf } from '../waits/summary.ts'
import { byQueuePosition, HOLDERS_MAX, type Step, type Wait } from '../waits/waits.ts'
import { hostAndPidOf, linkOf, programOf } from './rows.ts'
import type { Snapshot } from './snapshot.ts'

/** How many of a holder's waits are drawn. Arrows on the path to a wait cycle are exempt. */
const FAN_MAX = 2
const BOXES_MAX = 40

/** `locks` are those of the resource. They show its holders when no call waits. */
export function chainOf(
  { key, resource }: Pick<Summary, 'key' | 'resource'>,
  locks: readonly LockReport[],
  snapshot: Snapshot,
): Chain {
  const waits = snapshot.waits.filter(({ call }) => rowKeyOf(call) === key).sort(byTurn)
  const lock = waits[0]?.call ?? locks[0]
  const name = lock ? rowNameOf(lock) : writeResource(resource)
  const drawing = new Drawing(snapshot, waits)
  drawing.addLock({ key, name })
  const { waiting = 0 } = snapshot.contended.find((one) => one.key === key) ?? {}
  const holders = locks.filter((lock) => lock.granted && !isAuxiliary(lock))
  if (waits.length > 0) drawing.followQueue(waits, waiting)
  else
    drawing.followHolders(
      holders,
      holders.reduce((sum, holder) => sum + countOf(holder), 0),
    )
  return { name, ...drawing.finish() }
}

/** The order of the grants, which a failover or `atHead` makes differ from that of the ages. */
function byTurn({ call: a }: Wait, { call: b }: Wait): number {
  // A caller that asks for a slot has left the queue of its semaphore.
  const isQueued = (call: LockReport): number =>
    Number(partOf(call) !== undefined && call.wantedRange !== undefined)
  return isQueued(a) - isQueued(b) || byQueuePosition(a, b)
}

function more(count: number, noun: string): string {
  return `${count.toLocaleString('en')} more ${noun}${count === 1 ? '' : 's'}`
}

function wordsOfHolder(holder: LockReport): string {
  if (reservedFor(holder)) return 'reserved'
  if (kindOf(holder)) return modeOf(holder)
  return `${holder.orphan === true ? 'orphan' : 'held'} in ${holder.granted}`
}

function wordsOfCall(call: LockReport, isNext: boolean): string {
  // A call for another range may be granted out of turn.
  if (isNext && (partOf(call) || call.wantedRange === undefined))
    return kindOf(call) ? 'is next' : `next, for ${call.wanted}`
  return isStandby(call) ? 'stands by' : `wants ${partOf(call) ? 'a slot' : call.wanted}`
}

function reachable(start: string, arrows: ReadonlySet<Arrow>): ReadonlySet<string> {
  const boxes = new Set([start])
  for (const box of boxes) for (const { from, to } of arrows) if (from === box) boxes.add(to)
  return boxes
}

class Drawing {
  readonly #graph: WaitGraph
  readonly #rows: ReadonlyMap<string, Summary>
  /** The step of each call that is in a wait cycle. */
  readonly #steps: ReadonlyMap<LockReport, Step>
  /** The calls and holders on the path to the root cause. Exempt from `FAN_MAX`. */
  readonly #onPath: ReadonlySet<LockReport>
  readonly #boxes = new Map<string, Box>()
  readonly #arrows = new Map<string, Arrow>()
  /** The waits to draw. Drawing one adds those of its blockers. */
  readonly #due = new Set<Wait>()
  /** The holders that have an arrow, and how many each lock has in all, by its key. */
  readonly #holders = new Map<string, { readonly drawn: Set<LockReport>; readonly count: number }>()
  /** The first of several calls in the chosen lock's queue. */
  #next: LockReport | undefined
  #hasMore = false

  constructor({ waits, sessions, circles, contended }: Snapshot, starts: readonly Wait[]) {
    this.#rows = new Map(contended.map((row) => [row.key, row]))
    this.#graph = new WaitGraph(waits, sessions)
    this.#steps = new Map(circles.flat().map((step) => [step.call, step]))
    const { steps } = pathFrom(starts, this.#graph, circles)
    this.#onPath = new Set(steps.flatMap(({ call, blocker }) => [call, blocker]))
  }

  addLock({ key, name }: LockLink): string {
    const row = this.#rows.get(key)
    const detail = (row && usageOf(row)) ?? row?.kind ?? ''
    this.#boxes.set(key, { id: key, key, title: name, detail })
    return key
  }

  /** Draws the call that is next and those on the path to a wait cycle. One box stands for all others. */
  followQueue(waits: readonly Wait[], waiting: number): void {
    if (waiting > 1) this.#next = waits[0]?.call
    const drawn = waits.filter(({ call }, at) => at === 0 || waiting <= 2 || this.#matters(call))
    for (const wait of drawn) this.#due.add(wait)
    const [oldest] = waits
      .filter((wait) => !this.#due.has(wait))
      .sort((a, b) => b.call.forMs - a.call.forMs)
    const count = waiting - drawn.length
    if (oldest === undefined || count <= 0) return
    const title = more(count, 'call')
    this.#boxes.set('rest', { id: 'rest', title, detail: '', isRest: true })
    const { forMs } = oldest.call
    this.#addArrow({
      from: 'rest',
      to: rowKeyOf(oldest.call),
      words: 'queued',
      forMs,
      isInCircle: false,
    })
  }

  #matters(call: LockReport): boolean {
    return this.#steps.has(call) || this.#onPath.has(call)
  }

  /** Draws one call for each lock that these waits are for. */
  #follow(waits: readonly Wait[]): void {
    const byLock = Map.groupBy(waits, ({ call }) => rowKeyOf(call))
    const firsts = [...byLock.values()].flatMap(
      (all) => all.find(({ call }) => this.#matters(call)) ?? all.slice(0, 1),
    )
    for (const wait of this.#choose(firsts, ({ call }) => this.#matters(call))) this.#due.add(wait)
  }

  /** `count`: how many holders their lock has. One box stands for those that are not drawn. */
  followHolders(holders: readonly LockReport[], count: number, inCircle?: LockReport): void {
    for (const holder of holders) {
      const key = rowKeyOf(holder)
      const { drawn } = this.#holders.get(key) ?? { drawn: new Set<LockReport>() }
      if (drawn.size >= HOLDERS_MAX && holder !== inCircle && !this.#onPath.has(holder)) continue
      this.#holders.set(key, { drawn: drawn.add(holder), count })
      // During a conversion the report has the time of the conversion.
      const time = holder.queue === 'granted' ? { forMs: holder.forMs } : {}
      const [from, to] = [this.addLock(linkOf(holder)), this.#addProgram(holder)]
      this.#addArrow({
        from,
        to,
        words: wordsOfHolder(holder),
        ...time,
        isInCircle: holder === inCircle,
      })
      this.#followHolder(holder, to)
    }
  }

  finish(): Omit<Chain, 'name'> {
    for (const wait of this.#due) {
      if (this.#boxes.size < BOXES_MAX) this.#addWait(wait)
      else this.#hasMore = true
    }
    for (const [key, { drawn, count }] of this.#holders) {
      if (count <= drawn.size) continue
      const id = `${key} rest`
      this.#boxes.set(id, {
        id,
        title: more(count - drawn.size, 'holder'),
        detail: '',
        isRest: true,
      })
      this.#addArrow({ from: key, to: id, words: 'also held', isInCircle: false })
    }
    const arrows = this.#withoutFalseLoops([...this.#arrows.values()])
    return { boxes: [...this.#boxes.values()], arrows, hasMore: this.#hasMore }
  }

  /** One box stands for all tasks of a program. An arrow that would only look like a deadlock gets a second box. */
  #withoutFalseLoops(all: readonly Arrow[]): readonly Arrow[] {
    const kept = new Set(all.filter(({ to, isInCircle }) => isInCircle || this.#boxes.get(to)?.key))
    return all.map((arrow) => {
      if (kept.has(arrow) || !reachable(arrow.to, kept).has(arrow.from)) {
        kept.add(arrow)
        return arrow
      }
      const [box, id] = [this.#boxes.get(arrow.to) as Box, `${arrow.to} again`]
      this.#boxes.set(id, { ...box, id, title: `${box.title} (again)` })
      return { ...arrow, to: id }
    })
  }

  #followHolder(holder: LockReport, from: string): void {
    const waits = this.#graph.leadsOf(holder)
    this.#follow(waits)
    for (const wait of waits) {
      if (keyOfSession(wait.call) === from || !this.#due.has(wait)) continue
      const isInCircle = this.#steps.has(wait.call)
      const words = wait.call.owner === undefined ? 'runs' : 'same owner'
      this.#addArrow({ from, to: this.#addProgram(wait.call), words, isInCircle })
    }
  }

  #addWait({ call, holders, behind }: Wait): void {
    const step = this.#steps.get(call)
    const isInCircle = step !== undefined
    const [from, to] = [this.#addProgram(call), this.addLock(linkOf(call))]
    this.#addArrow({
      from,
      to,
      words: wordsOfCall(call, call === this.#next),
      forMs: call.forMs,
      isInCircle,
    })
    this.followHolders(holders, this.#rows.get(to)?.holders ?? 0, step?.blocker)
    if (behind === undefined) return
    this.#addArrow({ from, to: this.#addProgram(behind), words: 'is behind', isInCircle })
    const ahead = this.#graph.waitOf(behind)
    if (ahead !== undefined) this.#due.add(ahead)
  }

  #addProgram(lock: LockReport): string {
    const reserved = reservedFor(lock)
    const id = reserved ?? keyOfSession(lock)
    this.#boxes.set(id, {
      id,
      title: programOf(lock),
      detail: hostAndPidOf(lock),
      ...(!reserved && { session: nameOfSession(lock) }),
    })
    return id
  }

  /** At most one arrow per direction between two boxes. One in a wait cycle takes precedence. */
  #addArrow(arrow: Arrow): void {
    const ends = JSON.stringify([arrow.from, arrow.to])
    if (arrow.isInCircle || !this.#arrows.has(ends)) this.#arrows.set(ends, arrow)
  }

  #choose<Item>(all: readonly Item[], matters: (item: Item) => boolean): readonly Item[] {
    const chosen = all.filter((item, at) => at < FAN_MAX || matters(item))
    if (chosen.length < all.length) this.#hasMore = true
    return chosen
  }
}
