/** What the session machine keeps for programs that were written against an earlier release. */
import type { Instant } from '@holdfast/primitives'
import type { NumberMap } from '@holdfast/primitives/internal'
import type { SessionEnd } from '../model/end-reasons.ts'
import type { Asked, AskedOfLock, LockListener } from './session-types.ts'

/** @deprecated No lock has a backup. A session reclaims its locks instead: see `docs/moves.md`. */
export type BackupState = 'held' | 'asked' | 'going' | 'none'

/** @deprecated Use `trustedUntil` of the session machine. */
export interface Trusted {
  readonly promisedUntil: Instant
}

interface MovedLock {
  readonly lock: number
  readonly listener: LockListener | undefined
  readonly calls: readonly AskedOfLock[]
}

/** @deprecated No session continues another one. A session moves as a whole instead: see `docs/moves.md`. */
export interface FormerSession {
  readonly isAdrift: boolean
  readonly isSaved: boolean
  readonly saved: { readonly isWanted: boolean }
  readonly hadBackups: boolean
  readonly repeated: ReadonlySet<number>
  readonly lost: { readonly sets: ReadonlySet<ReadonlySet<number>> }
  readonly doubts: {
    /** Does nothing. */
    onKnown(): void
    /** Does nothing. */
    onHeirLost(): void
  }
  readonly credentials: { readonly session: string; readonly ticket: string } | undefined
  readonly freedBy: SessionEnd | undefined
  /** Does nothing. */
  release(heir: Trusted): void
  /** Always false. */
  readonly holds: (lock: number) => boolean
  /** Finds no lock. */
  take(lock: number): MovedLock | undefined
  /** Does nothing. */
  noteAnswered(): void
  /** Does nothing. */
  addLocksBelow(gone: Set<number>): void
  /** Finds no lock. */
  takeIndependent(): readonly MovedLock[]
  /** Finds no lock. */
  takeBelow(parents: NumberMap<unknown>): readonly MovedLock[]
  /** Finds no call. */
  leave(isKnown: boolean): readonly Asked[]
}

type OfBackups =
  | { readonly kind: 'drop-backups'; readonly locks: readonly number[]; readonly isLost: boolean }
  | { readonly kind: 'no-backups'; readonly locks: readonly number[] }
  | { readonly kind: 'backup-blocks'; readonly lock: number }

/** @deprecated The session machine ignores these inputs. */
export type DeprecatedInput =
  | OfBackups
  | { readonly kind: 'continue'; readonly former: FormerSession }
  | { readonly kind: 'second'; readonly isOpen: boolean }
  | { readonly kind: 'back-up-now'; readonly locks: readonly number[] }
  | { readonly kind: 'back-up'; readonly former: FormerSession; readonly locks: readonly number[] }
  | { readonly kind: 'abandoned'; readonly reason: string }

/** @deprecated The session machine gives none of these outputs. */
export type DeprecatedOutput =
  | OfBackups
  | { readonly kind: 'adrift'; readonly reason: string }
  | { readonly kind: 'moved'; readonly lock: number; readonly listener: LockListener | undefined }
  | { readonly kind: 'second-session'; readonly wish: 'open' | 'close' | 'find' }
  | { readonly kind: 'back-up'; readonly locks: readonly number[] }
  | { readonly kind: 'continued'; readonly former: FormerSession }

export interface DeprecatedOptions {
  /** @deprecated The machine sends this in a call `ticket`, and ends with its connection. Use `@holdfast/client`. */
  readonly survival?: { readonly ticket: string; readonly outliveMs: number }
  /** @deprecated Has no effect. */
  readonly backups?: boolean
  /** @deprecated Has no effect. */
  readonly mayBreak?: boolean
}

const nothing = (): undefined => undefined

/** Deprecated members of the session state machine, from when locks had backups in a second session. */
export class DeprecatedMembers {
  /** @deprecated Always false. */
  readonly canSave: boolean = false
  /** @deprecated Has no locks to give. */
  readonly former: FormerSession = {
    isAdrift: false,
    isSaved: false,
    saved: { isWanted: false },
    hadBackups: false,
    repeated: new Set(),
    lost: { sets: new Set() },
    doubts: { onKnown: nothing, onHeirLost: nothing },
    credentials: undefined,
    freedBy: undefined,
    release: nothing,
    holds: () => false,
    take: nothing,
    noteAnswered: nothing,
    addLocksBelow: nothing,
    takeIndependent: () => [],
    takeBelow: () => [],
    leave: () => [],
  }

  /** @deprecated Always `none`. */
  backupOf(_lock: number): BackupState {
    return 'none'
  }
}
