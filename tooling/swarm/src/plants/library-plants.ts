import type { Bug } from './plant.ts'

const turns = 'packages/session/src/ledger/send-rules.ts'
const callsOverlap = {
  file: turns,
  find: "if (call.kind === 'cancel') return 'now'",
  replace: "canMove = false\n  if (call.kind === 'cancel') return 'now'",
}

const bugs: readonly Bug[] = [
  {
    name: 'calls-overlap',
    seed: 23,
    ...callsOverlap,
    note: 'C5: a client sends a call whose verdict an unanswered one may change, and loses its session in a move',
    schedule: 'broken-moves',
  },
  {
    name: 'repeated-call-judged-anew',
    seed: 23,
    file: 'packages/lock-engine/src/reclaim/holder-reclaims.ts',
    find: '!overlaps(lock, call)',
    replace: 'true',
    also: [callsOverlap],
    note: 'the next node refuses a call that the last one has carried out',
    schedule: 'broken-moves',
  },
  {
    name: 'session-cannot-move',
    seed: 1,
    file: 'packages/client/src/session/session-driver.ts',
    find: 'lasts: !!dial',
    replace: 'lasts: false',
    note: 'the library opens sessions that end with their first connection',
    schedule: 'rolling-restarts',
  },
  {
    name: 'aborted-child-stays',
    seed: 9,
    file: 'packages/client/src/lockspace/acquisition.ts',
    find: 'this.#lock?.parentNumber !== undefined',
    replace: 'false',
    also: [
      {
        file: 'packages/client/src/lockspace/acquisition.ts',
        find: 'lock.parentNumber === undefined',
        replace: 'true',
      },
    ],
    note: 'an aborted request below a lock is granted, and the unlock of the parent fails',
  },
  {
    name: 'child-freed-before-its-tree',
    seed: 16,
    file: turns,
    find: "if (isBelowUnlock(lock)) return 'later'",
    replace: '',
    note: 'the unlock of a lock fails, because the unlock of its subtree has freed it and has not ended yet',
  },
  {
    name: 'child-hears-late',
    seed: 2,
    file: 'packages/client/src/lock/lock-record.ts',
    find: "call.kind === 'unlock' && call.subtree !== undefined",
    replace: 'false',
    note: 'a lock counts as held until the unlock of its subtree has its answer, and another program has it by then',
  },
  {
    name: 'discarded-lock-hears-late',
    seed: 71,
    file: 'packages/session/src/machine/discards.ts',
    find: "state === 'held'",
    replace: 'false',
    note: 'a lock counts as held after its program has discarded the lockspace, and another program has it by then',
    schedule: 'operator-revokes',
  },
  {
    name: 'question-meets-a-view',
    file: 'packages/client/src/session/query-any.ts',
    find: "error.refusal === 'changed'",
    replace: 'false',
    note: 'a question of a program fails because a node joins or leaves',
  },
  {
    name: 'silent-signal',
    seed: 1,
    file: 'packages/client/src/lock/lock-record.ts',
    find: '    this.abortSignal()\n  }\n\n  heardBlocking',
    replace: '  }\n\n  heardBlocking',
    note: 'the signal of a lost lock aborts only when the program reads it',
  },
  {
    name: 'revoked-request-waits-on',
    seed: 4,
    file: 'packages/session/src/machine/revocation.ts',
    find: 'ledger.revokeLocks(gone, detail)',
    replace:
      "ledger.revokeLocks(new Set([...gone].filter((one) => ledger.locks.get(one)?.state === 'held')), detail)",
    note: 'a program is granted a lock that it has given up for an operator',
    schedule: 'operator-revokes',
  },
  {
    name: 'old-news-of-the-thread',
    seed: 16,
    file: 'packages/client/src/connection/thread/threaded-port.ts',
    find: 'now - (sharedNow() - update.at)',
    replace: 'now',
    note: 'a program that has blocked counts the promises to its thread from the moment at which it reads them',
    schedule: 'operator-revokes',
  },
  {
    name: 'orphans-not-saved',
    file: 'packages/lock-engine/src/engine/saved/save.ts',
    find: '[...coming, ...registry.orphans]',
    replace: 'coming.filter(({ session }) => registry.sessions.has(session))',
    note: 'a node that restarts alone forgets its orphans',
    schedule: 'upgraded-alone',
  },
  {
    name: 'orphans-leave-with-their-node',
    file: 'packages/lock-engine/src/takeover/inherited-orphans.ts',
    find: "return isOrphan(copy) || waiting.includes('orphan') || has(traits, flag.persistent)",
    replace: 'return false',
    note: 'the masters free the orphans of a node that has left in order',
    schedule: 'rolling-restarts',
  },
  {
    name: 'shortcut-lock-unknown',
    seed: 6,
    file: 'packages/client/src/session/session-driver.ts',
    find: 'this.machine.hold(request.lock, listener)',
    replace: '',
    note: 'the session of an embedded program does not know a lock that it got within the call',
    schedule: 'operator-revokes',
  },
]

/** Bugs of the client library around the session machine. */
export const libraryPlants: readonly Bug[] = bugs.map((bug) => ({ ...bug, programs: true }))
