/** All I/O of the register. `@holdfast/store` implements it on a real machine, and the simulator on its own. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { JournalEntry } from '../model/journal.ts'
import type { TablePage, TableRow, TableSupport } from '../model/table.ts'

/** A private directory for the clusters of one name and store. No method throws; `write` and `remove` return their success. */
export interface Directory {
  names(): readonly string[]
  read(name: string): string | undefined
  /** Replaces the file atomically. */
  write(name: string, text: string): boolean
  remove(name: string): boolean
}

/** The synchronous I/O. A file is thus written before the action that depends on it. */
export interface Host {
  /** In the user's temporary directory, which several containers or boots may share. */
  readonly tmp: Directory
  /** In memory that a pod keeps while its containers restart. */
  readonly pod: Directory
  readonly pid: number
  /** The boot and the PID namespace in which `pid` is valid. A later container may get the same. */
  readonly pidNamespace: string | undefined
  /** The same for all processes that share the clock of `now`. */
  readonly clockId: string | undefined
  /** A monotonic clock, which may stop during a suspend. */
  now(): Instant
  /** In seconds, suspends included. */
  uptime(): number
  isPidFree(pid: number): boolean
  /** Listens on a socket of this name in `pod`, in place of the last one. Only a death leaves its file behind. */
  listen(name: string): void
  /** The location of the record. */
  place(): string
  /**
   * Present if clusters at other places share the directories, as those in the tables of one database do. Returns a
   * digest that marks the files of this one. It heeds and removes no other's: a neighbour's newer record would pass
   * for a lost write, and void its tickets. Files of 0.4.0 have no mark.
   */
  readonly mark: (() => string) | undefined
  readonly tableSupport: TableSupport
  /** Replaces the key pair of this process, and returns the public key. */
  newKey(): string
  newStamp(): string
  /** A hash of 16 letters and digits. */
  digest(text: string): string
}

/** The name of a file that each cluster has once. `stem` ends with the number of its format. */
export function fileOf({ mark }: Host, stem: string): string {
  return mark === undefined ? `${stem}.json` : `${stem}.${mark()}.json`
}

/** A `StoredRecord` of `@holdfast/store`. */
export interface StoredText {
  readonly stamp: string
  readonly text: string
  readonly timeline?: string | undefined
}

export interface Timeline {
  readonly id?: string | undefined
  readonly failoverAgeMs?: number | undefined
  readonly warning?: string | undefined
}

/** The asynchronous I/O. The first six calls are those of a `Store`. */
export interface Calls {
  check(name: string): void
  read(name: string): StoredText | undefined
  swap(name: string, expected: string | undefined, next: StoredText): boolean
  readRows(name: string, slots: { readonly from: number; readonly to: number }): TablePage
  swapRows(
    name: string,
    expected: string | undefined,
    next: StoredText & { readonly rows: readonly TableRow[] },
  ): boolean
  timeline(): Timeline | undefined
  /** True when that socket in the pod's directory refuses a connection. */
  refuses(name: string): boolean
  /** Runs the steps, and abandons them after the timeout. */
  within(ms: Millis, steps: Steps<readonly JournalEntry[]>): readonly JournalEntry[] | undefined
}

/** One of the `Calls`, with its arguments. */
export interface Call {
  readonly name: keyof Calls
  readonly args: readonly unknown[]
}

/** Yields each call. The driver resumes it with the result, or throws the error into it. */
export type Steps<Result> = Generator<Call, Result, unknown>

export function* call<Name extends keyof Calls>(
  name: Name,
  ...args: Parameters<Calls[Name]>
): Steps<ReturnType<Calls[Name]>> {
  return (yield { name, args }) as ReturnType<Calls[Name]>
}
