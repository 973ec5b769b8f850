import type { Exemptions } from './type-walk.ts'

export const exemptions: Exemptions = {
  // Messages between nodes. `apps/docs/operations/versions.md` has their rules.
  skipped: [
    'EngineMessage',
    'LockMessage',
    'MembershipMessage',
    'RecoveryMessage',
    'TransferRecord',
    'decodeRecoveryMessage()',
    'parseMessage()',
    // The result had the type of any event, and always was a refusal.
    'refusalOf()',
    // The third argument of `createPortOpener` is for the client's own thread. No release has exported its type.
    'Dial',
  ],
  handedOut: [
    'Cluster',
    'Lock',
    'LockHandle',
    'Lockspace',
    'Node',
    // Its private fields let no program supply one of its own.
    'NumberMap',
    'OpenLockspace',
    'PeerVersion',
  ],
}

/**
 * Accepted breaking changes, by release. Another release relies on the opposite, so no type can satisfy both.
 */
export const accepted: Readonly<Record<string, readonly string[]>> = {
  '320cae5': [
    // The type of the engine's outputs had events that only a node makes.
    'SessionEvent has lost the kind opened',
    'SessionEvent has lost the kind pong',
    'SessionEvent[report].status is gone',
    'SessionEvent has lost the kind closed',
    // A node without this setting takes the timing of its cluster.
    'NodeSettings.timing may now be undefined',
  ],
}
