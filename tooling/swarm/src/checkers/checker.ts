import type { LockMode } from '@holdfast/session/internal'
import type { Completion } from '../base/completion.ts'
import type {
  AuthorityFact,
  Belief,
  CallFact,
  DenialFact,
  EndFact,
  EventFact,
  ForgottenFact,
  GrantFact,
  InstalledFact,
  KeptFact,
  LossFact,
  OrphanFact,
  PurgeScope,
  RequestFact,
  RouteFact,
  SettledFact,
  SizesFact,
  TablesFact,
  WaitsFact,
  WriteFact,
} from '../base/facts.ts'

/** Checks one property of a whole world, or only counts. The world calls the hooks in the order in which things happen. */
export interface Checker {
  /** The name of the property in reports. */
  readonly name: string
  onInstalled?(fact: InstalledFact): void
  onPower?(fact: AuthorityFact): void
  onEnd?(fact: EndFact): void
  onCall?(fact: CallFact): void
  onEvent?(fact: EventFact): void
  onAsk?(fact: RequestFact): void
  onGrant?(fact: GrantFact): void
  /** A request is no longer waiting: it was cancelled or refused, or its client is gone. */
  onNoMore?(belief: Belief): void
  /** A conversion or an unlock failed, and the client uses the lock as before the call. */
  onKept?(fact: KeptFact): void
  /** The lock's session has failed over, so its lease now depends on a new route. */
  onFailover?(fact: KeptFact): void
  /** A session fails over with a lock that was granted in this mode, even if its unlock is in flight. */
  onReclaim?(belief: Belief, mode: LockMode): void
  onRoute?(fact: RouteFact): void
  /** A session has failed over while its program's event loop was blocked. */
  onBlockedFailover?(): void
  onForgotten?(fact: ForgottenFact): void
  onSettled?(fact: SettledFact): void
  /** From now on the client uses the lock only in the mode of the belief. */
  onYield?(belief: Belief): void
  onWrite?(fact: WriteFact): void
  /** The write of this lock to the value block is complete, if there was one. */
  onWritten?(belief: Belief): void
  onLoss?(fact: LossFact): void
  onOrphan?(fact: OrphanFact): void
  /** A node has confirmed an orphan that was uncertain before. Both facts have the same `former`. */
  onOrphanConfirmed?(fact: OrphanFact): void
  /**
   * A client has requested an adoption, the adoption has failed, or the client will never receive its result.
   */
  onAdopting?(belief: Belief, step: 'asked' | 'failed' | 'unheard'): void
  /** A client has requested a purge, the purge has dropped its orphans, or the purge was refused. */
  onPurging?(scope: PurgeScope, step: 'asked' | 'purged' | 'refused'): void
  onWaits?(fact: WaitsFact): void
  onDenial?(fact: DenialFact): void
  onTables?(fact: TablesFact): void
  onSizes?(fact: SizesFact): void
  /** A client has read a completion. */
  onCompleted?(completion: Completion): void
  /** A node has refused a call. */
  onRefused?(): void
}

/** The hooks of all checkers together. */
export type Hooks = Required<Omit<Checker, 'name'>>

/** Thrown when a property does not hold; ends the run. */
export class Violation extends Error {
  override readonly name = 'Violation'
  readonly checker: string

  constructor(checker: string, sentence: string) {
    super(sentence)
    this.checker = checker
  }
}
