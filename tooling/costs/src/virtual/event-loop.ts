/** One event loop in virtual time for all simulated processes. Code takes no time in it. */
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks'
import { setImmediate } from 'node:timers'

/** The simulated process or thread whose code runs. */
export interface Thread {
  /** The name of its process. */
  readonly process: string
  /** Its events wait until then, as behind synchronous work. */
  blockedUntil: number
}

/** Where a callback runs: on the thread that gave it, and with the async context that it had then. */
export interface Context {
  readonly thread: Thread | undefined
  readonly resource: AsyncResource
}

export interface ScheduledEvent {
  readonly at: number
  readonly context: Context
  readonly action: () => void
}

export const currentThread: AsyncLocalStorage<Thread> = new AsyncLocalStorage()

const realImmediate = setImmediate
/** No scenario takes so long, in ms. */
const HANG_MS = 300_000

/** The latest event is first. Events of one instant run in the order in which they were scheduled. */
const queue: ScheduledEvent[] = []
let time = 0

/** The virtual time, in ms. */
export const now = (): number => time

export function currentContext(): Context {
  return { thread: currentThread.getStore(), resource: new AsyncResource('Event') }
}

export function schedule(
  afterMs: number,
  action: () => void,
  context: Context = currentContext(),
): ScheduledEvent {
  const event = { at: time + afterMs, context, action }
  queue.splice(queue.findLastIndex(({ at }) => at > event.at) + 1, 0, event)
  return event
}

export const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => void schedule(ms, resolve))

/** Runs events until `main` has settled. Its processes then stop, because their other events are dropped. */
export async function runLoop<Result>(main: () => Promise<Result>): Promise<Result> {
  const deadline = time + HANG_MS
  let isSettled = false
  const result = main().finally(() => {
    isSettled = true
  })
  result.catch(() => undefined)
  try {
    for (;;) {
      // All ticks and promises of one event settle before the next, as in Node.js.
      await new Promise(realImmediate)
      if (isSettled) return await result
      const event = queue.pop()
      if (event === undefined || event.at > deadline)
        throw new Error('the scenario hangs: it may await real I/O, which has no simulation here')
      run(event)
    }
  } finally {
    queue.length = 0
  }
}

function run({ at, context, action }: ScheduledEvent): void {
  time = at
  const blockedMs = (context.thread?.blockedUntil ?? 0) - time
  if (blockedMs > 0) schedule(blockedMs, action, context)
  else context.resource.runInAsyncScope(action)
}
