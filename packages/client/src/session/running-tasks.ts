/**
 * Finds the tasks that await a call. A *task* is a callback that runs under locks.
 *
 * V8's async stack trace proves a wait, because it follows the promises that depend on a call. It also costs nothing
 * until a call has waited. But it ends at a callback, and at a promise with several consumers, so it may miss a task.
 *
 * Each task has an async context. With `detectDeadlocks` a miss would be a hang, so that context takes over where the
 * trace ends. Background work inherits it, too. So such an *inferred* wait counts only after `INFER_AFTER_MS`, and only
 * up to a task that has ended, or a call whose promise nobody uses.
 *
 * A trace exposes no objects, but it has the type name of each frame's `this`. So a task is the `this` of the async
 * function that awaits its callback, and gets a unique `Symbol.toStringTag` when needed.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Instant } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import { unlessGenerator } from '../base/callbacks.ts'
import { rejecting } from '../base/check-options.ts'
import { sharedValue } from '../base/copies.ts'
import { timeoutClock } from '../base/waiting.ts'
import { WatchedPromise } from './watched-promise.ts'

/** What a task needs of a `Lock`. A program's own implementation of that may have nothing of it. */
export interface TaskLock {
  readonly handle?: {
    readonly number: number
    readonly held: boolean
    readonly isBlocking?: boolean
    readonly home?: { readonly host: { readonly tasks: RunningTasks } }
  }
}

export interface Task extends Queued<Task> {
  [Symbol.toStringTag]: string
  locks: readonly TaskLock[]
  /** Absent once the task has ended. */
  list: RunningTasks | undefined
  /** The async context in which the task began. Once it has ended, the next task around it that still ran. */
  outer: Scope | undefined
  /** True while the task's callback runs. */
  hasContext: boolean
  /** Only the task of a recipe has this. */
  readonly lockspace: object | undefined
  /** Only the task of `asRunningWork` has this. */
  readonly isDeclared?: true
  /** Only an agent's task has this, if its program merely infers that the holder of the locks waits. */
  readonly inferredSince: Instant | undefined
}

/** The tasks that cannot go on without a call, innermost first. */
export interface Blocked<Item = Task> {
  readonly proven: readonly Item[]
  readonly inferred: readonly Item[]
}

interface NestedCall {
  readonly outer: Task
  isAwaited: boolean
}

type Scope = Task | NestedCall

/** The `resolve` function of a native promise. */
export type Resolve = (value: never) => void

const NO_LOCKS: readonly TaskLock[] = []
const UNTAGGED = 'HoldfastTask'
/** The tag of a `Promise.any`. What awaits that can go on without the call. */
const ANY = 'Promise.any'
/** Two copies of this package may run in one program, so they share the counter of tags. */
const LAST_TAG = Symbol.for('holdfast.lastTask')
// biome-ignore lint/suspicious/noThenProperty: unlike a promise that stays pending, it keeps no callbacks
const NEVER = { then: () => undefined } as unknown as PromiseLike<never>

/** Healthy background work rarely waits so long for the callback that has started it. */
const INFER_AFTER_MS = 30_000

const context = sharedValue('taskContext', { current: new AsyncLocalStorage<Scope>(), tasks: 0 })
const { current } = context

/** The tasks of one connection. */
export class RunningTasks {
  /** True if the async context counts where a trace ends. */
  usesContext = false
  readonly #callers = new WeakMap<Resolve, { readonly scope?: Scope; readonly since: number }>()
  readonly #untagged = new Queue<Task>()
  readonly #tagged = new Map<string, Task>()

  get size(): number {
    return this.#untagged.size + this.#tagged.size
  }

  all(): readonly Task[] {
    const tasks = [...this.#tagged.values()]
    for (let task = this.#untagged.first; task; task = task.behind) tasks.push(task)
    return tasks
  }

  add(task: Task): void {
    this.#untagged.addLast(task)
  }

  remove(task: Task): void {
    const tag = task[Symbol.toStringTag]
    if (tag === UNTAGGED || !this.#tagged.delete(tag)) this.#untagged.remove(task)
  }

  /** True while a task runs under this lock. */
  hasTaskOf(handle: object): boolean {
    return this.all().some(({ locks }) => locks.some((lock) => lock.handle === handle))
  }

  /** True while that task, or one around it, is running work of this connection. */
  isAtWork(innermost: Task | undefined): boolean {
    return tasksAround(innermost).some(({ list, isDeclared }) => list === this || isDeclared)
  }

  /** Call this in the async context of the program's call. */
  noteCaller(resolve: Resolve | undefined): void {
    const scope = this.usesContext ? current.getStore() : undefined
    if (scope && resolve) this.#callers.set(resolve, { scope, since: timeoutClock.now() })
  }

  /** Call this within `asDependencyOf`. */
  blockedBy(resolve: Resolve): Blocked {
    const tags = this.#trace()
    const choice = tags.indexOf(ANY)
    const proven = tags
      .slice(0, choice < 0 ? undefined : choice)
      .flatMap((tag) => this.#tagged.get(tag) ?? [])
    const since = proven.at(-1)?.inferredSince
    if (since !== undefined) return inferredWait(proven, since)
    if (choice >= 0 || !this.usesContext) return { proven, inferred: [] }
    const caller = this.#callers.get(resolve) ?? { since: timeoutClock.now() }
    this.#callers.set(resolve, caller)
    if (timeoutClock.now() - caller.since < INFER_AFTER_MS) return { proven, inferred: [] }
    // The trace overrules the call's own context, which a job queue may have taken from another task.
    const outermost = proven.at(-1)
    return { proven, inferred: this.#around(outermost ? outermost.outer : caller.scope) }
  }

  #trace(): readonly string[] {
    const tags = awaitingTags()
    if (this.#untagged.size === 0 || !tags.some((tag) => tag.startsWith(UNTAGGED))) return tags
    for (let task = this.#untagged.first; task !== undefined; task = this.#untagged.first) {
      this.#untagged.remove(task)
      this.#tagged.set(tagOf(task), task)
    }
    return awaitingTags()
  }

  #around(innermost: Scope | undefined): readonly Task[] {
    const tasks: Task[] = []
    for (let scope = innermost; scope !== undefined; scope = scope.outer) {
      if (!('list' in scope ? scope.hasContext : scope.isAwaited)) break
      if ('list' in scope && scope.list === this) tasks.push(scope)
    }
    return tasks
  }
}

/** A wait that nothing proves, and that has lasted since then. */
export function inferredWait<Item>(items: readonly Item[], since: Instant): Blocked<Item> {
  return { proven: [], inferred: timeoutClock.now() - since < INFER_AFTER_MS ? [] : items }
}

/** The innermost of the `enclosingTasks`. */
export function enclosingTask(): Task | undefined {
  return runningFrom(current.getStore())
}

/** The running tasks in whose async context the caller is, innermost first. They need not await it. */
export function enclosingTasks(): readonly Task[] {
  return tasksAround(enclosingTask())
}

/** That task and those around it, as far as they still run. */
export function tasksAround(innermost: Task | undefined): readonly Task[] {
  const tasks: Task[] = []
  for (let task = runningFrom(innermost); task; task = runningFrom(task.outer)) tasks.push(task)
  return tasks
}

function runningFrom(innermost: Scope | undefined): Task | undefined {
  for (let scope = innermost; scope !== undefined; scope = scope.outer)
    if ('list' in scope && scope.hasContext) return scope
  return undefined
}

/** Makes a call of the program, and turns a throw into a rejection. In a task's context, notes whether it is awaited. */
export function watchCall<Result>(start: () => Promise<Result>): Promise<Result> {
  const outer = current.getStore()
  if (outer === undefined || !('list' in outer && outer.hasContext)) return rejecting(start)
  if (!enclosingTasks().some(({ list }) => list?.usesContext)) return rejecting(start)
  const call: NestedCall = { outer, isAwaited: false }
  return new WatchedPromise(current.run(call, rejecting<Result>, start), call)
}

/** Make the result the `this` of the async function that awaits the callback, and then calls `endTask`. */
export function beginTask(
  locks: readonly TaskLock[],
  lockspace?: object,
  inferredSince?: Instant,
): Task {
  const list = locks[0]?.handle?.home?.host.tasks
  // V8 would name the instance of a class after that class.
  const task = {
    before: undefined,
    behind: undefined,
    locks,
    list,
    outer: undefined,
    hasContext: false,
    lockspace,
    inferredSince,
    [Symbol.toStringTag]: UNTAGGED,
  }
  list?.add(task)
  return task
}

export function endTask(task: Task): void {
  task.list?.remove(task)
  task.list = undefined
  // After a burst V8 allocates tasks in the old generation, where each would keep its locks.
  task.locks = NO_LOCKS
  if (!task.hasContext) return
  task.hasContext = false
  task.outer &&= runningFrom(task.outer)
  context.tasks -= 1
  // Under `--no-async-context-frame`, an enabled storage slows each `await` of the process.
  if (context.tasks === 0) current.disable()
}

/** Calls the callback of a task, in an async context by which `close` knows its callers. */
export function callIn<Given, Result>(
  task: Task,
  body: (given: Given) => Result,
  given: Given,
): Result {
  task.hasContext = true
  context.tasks += 1
  task.outer = current.getStore()
  return current.run(task, body, given)
}

/** Runs the callback of a task, and ends the task. */
export async function runTask<Result>(
  this: Task,
  body: () => Result | PromiseLike<Result>,
): Promise<Result> {
  try {
    return unlessGenerator(await callIn(this, body, undefined))
  } finally {
    endTask(this)
  }
}

/**
 * Runs `calls` as a part of work that already holds a lock, so that `close` refuses none of them. That
 * lasts until its promise settles. Use it where the call is made: inside the listener, or the job of a queue.
 */
export function asRunningWork<Result>(calls: () => Result | PromiseLike<Result>): Promise<Result> {
  return watchCall(() => {
    if (typeof calls !== 'function')
      throw new TypeError('asRunningWork needs a function, such as () => orders.acquire(id)')
    return (runTask<Result>).call({ ...beginTask(NO_LOCKS), isDeclared: true }, calls)
  })
}

/** Those that await the caller. Call this after an `await`, or within `asDependencyOf`. */
export function awaitingAmong<Item extends Task>(items: readonly Item[]): readonly Item[] {
  for (const task of items) tagOf(task)
  const tags = awaitingTags()
  return items.filter((task) => tags.includes(tagOf(task)))
}

/** Runs `look` in a microtask whose async stack trace leads to all that await the promise. Leaves the promise as it is. */
export function asDependencyOf<Result>(resolve: Resolve, look: () => Result): Promise<Result> {
  return new Promise((onResult) => {
    const step = (): PromiseLike<never> => {
      onResult(look())
      return NEVER
    }
    void Promise.resolve().then(step).then(resolve)
  })
}

function tagOf(task: Task): string {
  if (task[Symbol.toStringTag] !== UNTAGGED) return task[Symbol.toStringTag]
  const number: number = (Reflect.get(globalThis, LAST_TAG) ?? 0) + 1
  Reflect.set(globalThis, LAST_TAG, number)
  task[Symbol.toStringTag] = `${UNTAGGED}${number}`
  return task[Symbol.toStringTag]
}

/** The type names of the frames of the current trace. */
function awaitingTags(): readonly string[] {
  const { stackTraceLimit, prepareStackTrace } = Error
  const read = (_: Error, frames: readonly NodeJS.CallSite[]): readonly string[] =>
    frames.map((frame) => (isPromiseAny(frame) ? ANY : (frame.getTypeName() ?? '')))
  // `Reflect.set` does not throw where `Error` is frozen.
  Reflect.set(Error, 'stackTraceLimit', Number.POSITIVE_INFINITY)
  Reflect.set(Error, 'prepareStackTrace', read)
  const tags: unknown = new Error('who awaits this').stack
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  Reflect.set(Error, 'prepareStackTrace', prepareStackTrace)
  return Array.isArray(tags) ? tags : []
}

function isPromiseAny(frame: NodeJS.CallSite): boolean {
  return frame.getFunctionName() === 'any' && !frame.getFileName()
}
