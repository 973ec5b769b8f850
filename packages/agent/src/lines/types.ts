/** Message types of the line protocol between a program and the agent. See `apps/docs/reference/agent-protocol.md`. */
import type { Millis } from '@holdfast/primitives'
import type { LockCall, LockMode, Outcome, RefusalCode } from '@holdfast/session/internal'

export const PROTOCOL_VERSION = 1
/** Rises with each addition that a client must know of before it uses it. */
export const PROTOCOL_REVISION = 5

/** The calls that the agent runs with the client's high-level API. */
export type RecipeKind = 'slot' | 'in-use' | 'lead' | 'run-once' | 'leader' | 'holders'

export interface Hello {
  readonly kind: 'hello'
  readonly name?: string
  readonly pid?: number
  readonly token?: string
  readonly mayBlockMs?: Millis
}

/** Names one process of a Linux machine, in any container and for all time. */
export interface ProcessId {
  readonly pid: number
  /** The inode of `/proc/self/ns/pid`. */
  readonly pidNamespace: number
  /** Field 22 of `/proc/self/stat`. */
  readonly startTime: number
}

/** A call with the program's own ids. `params` holds the remaining fields, in the session's format. */
export interface CallLine {
  readonly kind: LockCall['kind'] | RecipeKind | 'purge' | 'back-up' | 'count'
  readonly call: number
  readonly lock: number | undefined
  readonly parent: number | undefined
  readonly holds: readonly number[] | undefined
  /** True if the program cannot prove that the holder of `holds` waits for this call. */
  readonly isInferred?: boolean | undefined
  /** True if the lock covers a block or callback, whose end the program reports with `unlock`, even after a loss. */
  readonly isScoped?: boolean | undefined
  readonly space: string | undefined
  /** Only in a call that begins a lock or a recipe. */
  readonly name: string | undefined
  readonly params: Readonly<Record<string, unknown>>
}

/** An invalid line, with whichever ids could be parsed. */
export interface InvalidLine {
  readonly kind: 'wrong'
  readonly reason: string
  readonly call?: number | undefined
  readonly lock?: number | undefined
}

export type ProgramLine =
  | Hello
  | { readonly kind: 'ping'; readonly sent: number }
  | { readonly kind: 'heard'; readonly recall: number }
  | ({ readonly kind: 'watch' } & ProcessId)
  | CallLine
  | InvalidLine

/** How a call has ended. A field that is `undefined` is not written. */
export interface CallResult {
  readonly outcome: Outcome | 'done'
  readonly mode?: LockMode | undefined
  readonly token?: string | undefined
  readonly start?: string | undefined
  readonly end?: string | undefined
  readonly value?: string | undefined
  readonly valid?: boolean | undefined
  readonly demoted?: boolean | undefined
  readonly alternate?: boolean | undefined
  readonly about?: string | undefined
  readonly count?: number | undefined
  readonly reason?: string | undefined
  readonly code?: RefusalCode | 'busy' | 'unavailable' | undefined
}

/** A granted lock of any program. */
export interface Holder extends Pick<CallResult, 'mode' | 'token' | 'start' | 'end'> {
  readonly label: string | undefined
  readonly forMs: Millis
  readonly session: string
  readonly name: string | undefined
  readonly host: string | undefined
  readonly pid: number | undefined
  readonly orphan: boolean | undefined
}

/** What a blocked call waits for. */
export interface Wanted extends Pick<CallResult, 'start' | 'end'> {
  readonly mode: LockMode
}

/** Why a lock was lost, or why the agent stopped serving a program. */
export interface EndCause {
  readonly reason: string
  readonly detail?: string | undefined
}

/** What the agent writes. */
export type AgentLine =
  | {
      readonly kind: 'hello'
      readonly version: number
      readonly revision: number
      readonly callsMax: number
    }
  | ({ readonly kind: 'holder'; readonly call: number } & Holder)
  | { readonly kind: 'pong'; readonly sent: number; readonly trustMs: Millis }
  | ({
      readonly kind: 'completion'
      readonly call: number
      readonly lock: number | undefined
    } & CallResult)
  | ({ readonly kind: 'blocking'; readonly lock: number } & Wanted)
  | ({ readonly kind: 'lost'; readonly lock: number } & EndCause)
  | { readonly kind: 'recall'; readonly recall: number }
  | { readonly kind: 'refused'; readonly reason: string }
  | ({ readonly kind: 'closed' } & EndCause)
