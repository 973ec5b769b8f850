/**
 * A task is a callback that runs under locks, such as the body of `request`. This is a client's report that a task
 * awaits a call, and releases none of its locks until that call ends.
 */
export interface TaskWait {
  /** The waiting request or conversion. */
  readonly call: number
  readonly lock: number
  /** The numbers of the task's locks, in any session of its program. An empty list withdraws the report. */
  readonly holds: readonly number[]
  /**
   * How many of `holds`, from the first, belong to tasks that are proven to await the call. Default: all. The other
   * waits are inferred, and a cycle that needs one can fail only a call whose own wait is inferred.
   */
  readonly proven?: number
  /** True if the call may be the victim of a deadlock of tasks. */
  readonly mayFail: boolean
}

/** The limits of task reports. With the longest numbers, one message still fits in a frame. */
export const taskLimits = { holdsMax: 64, perMessageMax: 64, perSessionMax: 4_096 } as const
