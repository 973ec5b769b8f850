import type { Line } from './line.ts'

/** Commands from the demo to a worker. */
export type WorkerCommand =
  /** Take the lock once more, report that, and keep it until the process is killed. */
  | { readonly kind: 'hold' }
  /** Write a line only now and then. */
  | { readonly kind: 'calm' }
  /** Finish the current operation and exit. */
  | { readonly kind: 'stop' }

/** Events that a worker reports to the demo. */
export type WorkerEvent =
  | { readonly kind: 'wrote'; readonly line: Line }
  | { readonly kind: 'read' }
  | { readonly kind: 'holding'; readonly token: string }
  /** A safety violation. */
  | { readonly kind: 'fault'; readonly sentence: string }
