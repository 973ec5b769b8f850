/**
 * Follows waits to their root cause: to a wait cycle if one is reachable, otherwise along the longest waits.
 */
import type { LockReport } from '@holdfast/client'
import type { Circle, WaitGraph } from './cycles.ts'
import { keyOfSession } from './keys.ts'
import { partOf } from './semaphores.ts'
import type { Step, Wait } from './waits.ts'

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
  const isStuck = (wait: Wait): boolean => graph.isStuck(wait)
  /** The step that has led to each wait. The loop also visits the waits that it adds. */
  const reached = new Map<Wait, Trail | undefined>(
    starts.filter(isStuck).map((wait) => [wait, undefined]),
  )
  const seen = new Set<LockReport>()
  for (const [wait, before] of reached) {
    const circle = cycleOf.get(wait.call)
    if (circle !== undefined) return around(circle, wait.call, before)
    for (const blocker of blockersOf(wait).filter((one) => !seen.has(one))) {
      seen.add(blocker)
      const all = waitAhead(wait, graph) ?? graph.waitsOf(blocker)
      const further = all.filter((next) => isStuck(next) && !reached.has(next))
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
  const seen = new Set<LockReport>()
  const programs = new Set<string>()
  const isNew = (blocker: LockReport): boolean => !seen.has(blocker)
  for (let waits = starts; ;) {
    const wait = waits.find((one) => blockersOf(one).some(isNew))
    const blockers = wait ? blockersOf(wait).filter(isNew) : []
    const blocker = wait && partOf(wait.call) ? graph.slowestOf(blockers) : blockers[0]
    if (wait === undefined || blocker === undefined)
      return { steps, isCircle: false, ...(waits[0] && { back: waits[0].call }) }
    seen.add(blocker)
    steps.push({ call: wait.call, blocker })
    // The other waits of a busy program would lead through all of its locks.
    const own = programs.has(keyOfSession(blocker))
      ? graph.waitsOf(blocker)
      : graph.leadsOf(blocker)
    programs.add(keyOfSession(blocker))
    waits = (waitAhead(wait, graph) ?? own).toSorted((a, b) => b.call.forMs - a.call.forMs)
  }
}

function blockersOf({ holders, behind }: Wait): readonly LockReport[] {
  return behind === undefined ? holders : [behind]
}

/** A call that is ahead in the queue depends only on its own grant. */
function waitAhead({ behind }: Wait, graph: WaitGraph): readonly Wait[] | undefined {
  const ahead = behind && graph.waitOf(behind)
  return ahead && [ahead]
}
