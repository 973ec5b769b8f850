/** Runs the recipes of one session, and routes the program's calls to them. */
import type { Cluster } from '@holdfast/client'
import {
  beginTask,
  runInsideRecipe,
  runTask,
  type Session,
  timeoutClock,
} from '@holdfast/client/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import { failureOf } from '../lines/call-result.ts'
import type { RecipeKind } from '../lines/types.ts'
import { DEFAULT_SPACE } from '../rules/calls.ts'
import type { OpenCall, ProgramLock } from '../rules/types.ts'
import { type Emit, RecipeRun } from './recipe-run.ts'
import { RECIPES, type RecipeResult } from './recipes.ts'

/** Call this when the call begins to wait. */
export function inferredSince({ isInferred }: OpenCall['line']): number | undefined {
  return isInferred ? timeoutClock.now() : undefined
}

export class RecipeCalls {
  readonly #session: Session
  readonly #cluster: Cluster
  /** By the program's lock, or by the call of a query without one. */
  readonly #runs = new Map<ProgramLock | OpenCall, RecipeRun>()

  constructor(session: Session, cluster: Cluster) {
    this.#session = session
    this.#cluster = cluster
    // The client would go on in its next session, but the state machine decides which calls do.
    session.onEnd(() => {
      for (const run of this.#runs.values()) run.withdraw({ outcome: 'lost' })
    })
  }

  /** False for a call that concerns no recipe. */
  take(open: OpenCall, emit: Emit): boolean {
    const { lock, line } = open
    if ((lock === undefined ? line.name : lock.recipe) === undefined) return false
    if (lock === undefined || lock.first === open) void this.#start(open, emit)
    else this.#runs.get(lock)?.take(open, lock)
    return true
  }

  release(lock: ProgramLock): void {
    this.#runs.get(lock)?.release()
  }

  /** The session's numbers of these locks. */
  numbersOf(holds: readonly ProgramLock[]): readonly number[] {
    return holds
      .filter(({ isHeld }) => isHeld)
      .flatMap(
        (lock) => this.#runs.get(lock)?.locks.map(({ handle }) => handle.number) ?? lock.number,
      )
  }

  async #start(open: OpenCall, emit: Emit): Promise<void> {
    const { kind, params } = open.line
    const [key, run] = [open.lock ?? open, new RecipeRun(this.#session, open, emit)]
    this.#runs.set(key, run)
    // The others have timeouts of their own, whose errors name the holder. No holder is in the way of these.
    const timeoutMs = ['leader', 'holders', 'in-use'].includes(kind) && params['timeoutMs']
    const giveUp = (): void => run.withdraw({ outcome: 'timed-out', code: 'unavailable' })
    const stopTimer = typeof timeoutMs === 'number' ? waitByTimer(timeoutMs, giveUp) : undefined
    const result = await this.#asTask(open, run).catch(failureOf)
    stopTimer?.()
    if (this.#runs.get(key) === run) this.#runs.delete(key)
    run.complete(result)
  }

  /** Runs the recipe as a task that has the locks of the program's thread, for deadlock detection. */
  async #asTask({ line, holds = [] }: OpenCall, run: RecipeRun): Promise<RecipeResult> {
    const { kind, params, space: spaceName = DEFAULT_SPACE } = line
    const [cluster, home, { signal }] = [this.#cluster, this.#session, run]
    const [space, name] = [Buffer.from(spaceName, 'latin1'), Buffer.from(line.name ?? '', 'latin1')]
    const lockspace = cluster.lockspace(space)
    const lend = run.lend.bind(run)
    const recipe = (): Promise<RecipeResult> =>
      RECIPES[kind as RecipeKind]({ cluster, space, lockspace, name, params, signal, lend })
    if (holds.length === 0) return await recipe()
    if (kind !== 'slot') {
      const locks = this.numbersOf(holds).map((number) => ({
        handle: { number, held: true, home },
      }))
      return await (runTask<RecipeResult>).call(
        beginTask(locks, undefined, inferredSince(line)),
        recipe,
      )
    }
    // The nodes know no wait for any one of several locks. The client checks that by itself.
    const inSpace = holds.filter(({ resource }) => resource.space === spaceName)
    const slots = inSpace.flatMap((lock) => this.#runs.get(lock)?.locks ?? [])
    return await runInsideRecipe(lockspace, slots, recipe, inferredSince(line))
  }
}
