import type { Line } from './line.ts'

/** The orders of the story to a worker. */
export type WorkerOrder =
  /** Take the lock once more, report that, and keep it until the process is killed. */
  | { readonly kind: 'hold' }
  /** Write a line only now and then. */
  | { readonly kind: 'calm' }
  /** Finish the present work, and end. */
  | { readonly kind: 'stop' }

/** The news of a worker for the story. */
export type WorkerNews =
  | { readonly kind: 'wrote'; readonly line: Line }
  | { readonly kind: 'read' }
  | { readonly kind: 'holding'; readonly token: string }
  /** An event that must never happen. */
  | { readonly kind: 'fault'; readonly sentence: string }
