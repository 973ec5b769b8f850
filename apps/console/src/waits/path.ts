/**
 * Follows waits to their root cause: to a wait cycle if one is reachable, otherwise along the longest waits.
 */
import type { LockReport } from '@holdfast/client'
import type { Circle, WaitGraph } from './cycles.ts'
import { keyOfSession, type Step, type Wait } from './waits.ts'

/** The blocker of each step waits for the call of the next one. */
export interface Path {
  readonly steps: readonly Step[]
  readonly isCircle: boolean
  /** The call that the last blocker waits for, if it waits. That call leads back to an earlier step. */
  readonly back?: LockReport
}

/** `starts` is sorted longest first. */
export function pathFrom(
  starts: readonly Wait[],
  graph: WaitGraph,
  circles: readonly Circle[],
): Path {
  return pathToCycle(starts, graph, circles) ?? longestPath(starts, graph)
}

/** Breadth-first search, so the nearest cycle wins. */
function pathToCycle(
  starts: readonly Wait[],
  graph: WaitGraph,
  circles: readonly Circle[],
): Path | undefined {
  const cycleOf = new Map(circles.flatMap((circle) => circle.map(({ call }) => [call, circle])))
  /** The step that has led to each wait. The loop also visits the waits that it adds. */
  const reached = new Map<Wait, Trail | undefined>(starts.map((wait) => [wait, undefined]))
  const seen = new Set<LockReport | string>()
  for (const [wait, before] of reached) {
    const circle = cycleOf.get(wait.call)
    if (circle !== undefined) return around(circle, wait.call, before)
    for (const blocker of blockersOf(wait).filter((one) => !seen.has(partyOf(wait, one)))) {
      seen.add(partyOf(wait, blocker))
      const further = waitsBehind(wait, blocker, graph).filter((next) => !reached.has(next))
      for (const next of further) reached.set(next, { step: { call: wait.call, blocker }, before })
    }
  }
  return undefined
}

interface Trail {
  readonly step: Step
  readonly before: Trail | undefined
}

function around(circle: Circle, back: LockReport, trail: Trail | undefined): Path {
  const lead: Step[] = []
  for (let last = trail; last !== undefined; last = last.before) lead.push(last.step)
  const at = circle.findIndex(({ call }) => call === back)
  const steps = [...lead.reverse(), ...circle.slice(at), ...circle.slice(0, at)]
  return { steps, isCircle: true, back }
}

function longestPath(starts: readonly Wait[], graph: WaitGraph): Path {
  const steps: Step[] = []
  const seen = new Set<LockReport | string>()
  const isNew = (wait: Wait, blocker: LockReport): boolean => !seen.has(partyOf(wait, blocker))
  for (let waits = starts; ; ) {
    const wait = waits.find((one) => blockersOf(one).some((blocker) => isNew(one, blocker)))
    const blocker = wait && blockersOf(wait).find((one) => isNew(wait, one))
    if (wait === undefined || blocker === undefined)
      return { steps, isCircle: false, ...(waits[0] && { back: waits[0].call }) }
    seen.add(partyOf(wait, blocker))
    steps.push({ call: wait.call, blocker })
    waits = waitsBehind(wait, blocker, graph).toSorted((a, b) => b.call.forMs - a.call.forMs)
  }
}

function blockersOf({ holders, behind }: Wait): readonly LockReport[] {
  return behind === undefined ? holders : [behind]
}

/** A call that is ahead in the queue depends only on its own grant. A holder depends on its whole session. */
function partyOf({ behind }: Wait, blocker: LockReport): LockReport | string {
  return behind ?? keyOfSession(blocker)
}

function waitsBehind({ behind }: Wait, blocker: LockReport, graph: WaitGraph): readonly Wait[] {
  if (blocker.orphan === true) return []
  const waits = graph.waitsOf(keyOfSession(blocker))
  return behind === undefined ? waits : waits.filter(({ call }) => call === behind)
}
