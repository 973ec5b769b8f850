/**
 * Finds wait cycles between programs (`circles` in the API and in JSON). The nodes do not break a cycle of
 * `acquire` calls as a deadlock, because another task of one of the programs may still unlock.
 */
import type { LockReport, SessionReport } from '@holdfast/client'
import { runsInside } from './nested-runs.ts'
import { findSelfCycles } from './self-cycles.ts'
import { keyOfSession, type Step, type Wait } from './waits.ts'

/** A wait cycle: each step's blocker waits for the next step, and the last one's for the first. */
export type Circle = readonly Step[]

/**
 * How long every wait in a cycle must have lasted for it to be reported, in ms. Busy programs form
 * short-lived cycles that resolve themselves.
 */
export const CIRCLE_MS = 1_000

/** A waiting call, or the id of a session. */
type Vertex = LockReport | string

/**
 * Wait cycles that share no call and no holder: first those across programs, then those within one.
 * `readingMs` is how long it took to list the locks.
 */
export function findCircles(
  waits: readonly Wait[],
  sessions: readonly SessionReport[],
  readingMs = 0,
): readonly Circle[] {
  const graph = new WaitGraph(waits, sessions)
  const calls = waits.map(({ call }) => call)
  const shared = [...cyclesOf<Vertex>(calls, (vertex) => graph.next(vertex))].map((cycle) =>
    cycle.flatMap((call, at) => graph.stepOf(call, cycle[(at + 1) % cycle.length]) ?? []),
  )
  return [...shared, ...findSelfCycles(waits, shared.flat(), readingMs)]
}

/** True for a wait cycle within one program. */
export function isOwn(circle: Circle): boolean {
  return circle.every(({ call, blocker }) => keyOfSession(call) === keyOfSession(blocker))
}

/**
 * The wait-for graph. A call waits for its holders' sessions, or for an earlier call. A session waits for its
 * own calls, and for those of any nested `holdfast run`.
 */
export class WaitGraph {
  readonly #waits: ReadonlyMap<LockReport, Wait>
  readonly #bySession: ReadonlyMap<string, readonly Wait[]>
  readonly #sessions: ReadonlyMap<string, SessionReport>
  readonly #nestedRuns: readonly SessionReport[]

  constructor(waits: readonly Wait[], sessions: readonly SessionReport[]) {
    this.#waits = new Map(waits.map((wait) => [wait.call, wait]))
    this.#bySession = Map.groupBy(waits, ({ call }) => keyOfSession(call))
    this.#sessions = new Map(sessions.map((session) => [keyOfSession(session), session]))
    this.#nestedRuns = sessions.filter(({ program }) => program.name.includes(' under run '))
  }

  /** `undefined` for a lock that does not wait. */
  waitOf(call: LockReport): Wait | undefined {
    return this.#waits.get(call)
  }

  /** The waits of that session and of its nested runs. */
  waitsOf(session: string): readonly Wait[] {
    const program = this.#sessions.get(session)?.program
    const inside = program === undefined ? [] : runsInside(program, this.#nestedRuns)
    return [session, ...inside.map(keyOfSession)].flatMap((id) => this.#bySession.get(id) ?? [])
  }

  /** What the call or the session waits for. */
  next(vertex: Vertex): readonly Vertex[] {
    if (typeof vertex === 'string') return this.waitsOf(vertex).map(({ call }) => call)
    const { holders = [], behind } = this.#waits.get(vertex) ?? {}
    const others = holders.filter(({ orphan }) => orphan !== true).map(keyOfSession)
    return behind === undefined ? others.filter((id) => id !== keyOfSession(vertex)) : [behind]
  }

  /** `undefined` for the edge from a session to its call. */
  stepOf(call: Vertex, next: Vertex | undefined): Step | undefined {
    if (typeof call === 'string') return undefined
    const { holders = [], behind } = this.#waits.get(call) ?? {}
    const blocker = behind ?? holders.find((holder) => keyOfSession(holder) === next)
    return blocker && { call, blocker }
  }
}

/** Iterative depth-first search. Each vertex is in at most one cycle. */
function* cyclesOf<V>(starts: readonly V[], next: (vertex: V) => readonly V[]): Iterable<V[]> {
  /** The depth of each visited vertex on the current path; -1 once it has left the path. */
  const depths = new Map<V, number>()
  const path: { readonly vertex: V; readonly edges: Iterator<V> }[] = []
  const leaveFrom = (depth: number): V[] => {
    const left = path.splice(depth).map(({ vertex }) => vertex)
    for (const vertex of left) depths.set(vertex, -1)
    return left
  }
  for (const roots = starts.values(); ; ) {
    const { done, value: vertex } = (path.at(-1)?.edges ?? roots).next()
    if (done === true && path.length === 0) return
    if (done === true) {
      leaveFrom(-1)
      continue
    }
    const depth = depths.get(vertex)
    if (depth === undefined)
      depths.set(vertex, path.push({ vertex, edges: next(vertex).values() }) - 1)
    else if (depth >= 0) yield leaveFrom(depth)
  }
}
