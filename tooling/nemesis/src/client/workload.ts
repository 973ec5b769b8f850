/** Most uses of a lock are short. Some are long, so that a fault often hits a held lock. */
export type Task = 'short' | 'long'

/** The tasks that each client runs at the same time. */
export const tasks: readonly Task[] = ['short', 'short', 'short', 'long']

/** The names that all clients compete for. */
export const names: Readonly<Record<Task, readonly string[]>> = {
  short: ['desk-1', 'desk-2', 'desk-3', 'desk-4', 'desk-5', 'desk-6'],
  long: ['bench-1', 'bench-2', 'bench-3', 'bench-4', 'bench-5'],
}

/** How long a client holds a lock, in ms: the minimum, and the maximum jitter added. */
export const usesMs = { short: [2, 15], long: [1_000, 5_000] } as const
/** How long a task pauses between locks, in ms: the minimum, and the maximum jitter added. */
export const restsMs = { short: [40, 80], long: [20, 50] } as const
