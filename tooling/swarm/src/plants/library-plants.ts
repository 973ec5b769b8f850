import type { Bug } from './plant.ts'

const keeper = 'packages/client/src/session-keeper.ts'

const bugs: readonly Bug[] = [
  {
    name: 'aborted-child-stays',
    file: 'packages/client/src/acquire.ts',
    find: 'this.#lock?.parentNumber !== undefined',
    replace: 'false',
    also: [
      {
        file: 'packages/client/src/acquire.ts',
        find: 'lock.parentNumber === undefined',
        replace: 'true',
      },
    ],
    note: 'an aborted request below a lock is granted, and the unlock of the parent fails',
  },
  {
    name: 'unlock-passes-request',
    file: 'packages/session/src/machine/early-calls.ts',
    find: 'this.fresh.add(asked.call.lock)',
    replace: '',
    note: 'the unlock of a new lock is sent while its request still waits for a move',
    schedule: 'broken-moves',
  },
  {
    name: 'question-meets-a-view',
    file: 'packages/client/src/ask-any.ts',
    find: "error.refusal === 'changed'",
    replace: 'false',
    note: 'a question of a program fails because a node joins or leaves',
  },
  {
    name: 'lockspace-not-moved',
    file: keeper,
    find: 'await Promise.race([this.tenants.moveInto(session), adrift])',
    replace: 'await undefined',
    note: 'the next session of a program does not open its lockspaces',
  },
  {
    name: 'former-not-continued',
    file: keeper,
    find: 'if (former !== session) session.continue(former)',
    replace: '',
    note: 'the next session does not ask for the locks of the former one',
    schedule: 'rolling-restarts',
  },
  {
    name: 'moved-request-at-the-tail',
    file: 'packages/lock-engine/src/master/places.ts',
    find: 'this.#given.has(former) ||',
    replace: 'true ||',
    note: 'a waiting request goes to the tail of its queue when its session moves',
    schedule: 'rolling-restarts',
  },
  {
    name: 'placeholder-goes-early',
    file: 'packages/lock-engine/src/continuation/heir-sessions.ts',
    find: 'if (places.isEmpty) this.#end',
    replace: 'this.#end',
    note: 'the former node frees a waiting request before the next session has its place',
    schedule: 'rolling-restarts',
  },
  {
    name: 'no-backup-below',
    file: 'packages/session/src/machine/backed-locks.ts',
    find: '(one) => this.#backed.keeps(one)',
    replace: '() => false',
    note: 'a lock below another one is lost with its node',
    schedule: 'one-node-fails',
  },
  {
    name: 'backup-promised-unasked',
    file: 'packages/client/src/second-session.ts',
    find: "first.hearBackups({ kind: 'back-up-now', lock })",
    replace: 'if (lock > 0) return true',
    note: '`backUp` resolves with true although the lock has no backup',
    schedule: 'one-node-fails',
  },
  {
    name: 'second-node-gets-the-blame',
    file: 'packages/session/src/machine/backed-locks.ts',
    find: 'until > (trusts[1] ?? until) + this.#pauseMs / 2',
    replace: 'trusts.length > 1',
    note: 'a program gives its backups up when a call waits because its first node has failed',
    schedule: 'one-node-fails',
  },
  {
    name: 'silent-signal',
    file: 'packages/client/src/handle.ts',
    find: '    this.#phase = end\n    this.#abort()\n',
    replace: '    this.#phase = end\n',
    note: 'the signal of a lost lock aborts only when the program reads it',
  },
  {
    name: 'second-session-stays',
    file: keeper,
    find: 'for (const session of this.#open) session.close()',
    replace: 'this.#current?.close()',
    note: 'the second session stays open when the program closes its cluster',
  },
  {
    name: 'revoked-request-waits-on',
    file: 'packages/session/src/machine/revocation.ts',
    find: 'if (!isOfLock(asked) || !gone.has(asked.call.lock)) continue',
    replace: 'if (asked) continue',
    note: 'a program is granted a lock that it has given up for an operator',
    schedule: 'operator-revokes',
  },
  {
    name: 'old-news-of-the-thread',
    file: 'packages/client/src/thread/threaded-port.ts',
    find: 'now - (sharedNow() - news.at)',
    replace: 'now',
    note: 'a program that has blocked counts the promises to its thread from the moment at which it reads them',
    schedule: 'one-node-fails',
  },
  {
    name: 'shortcut-lock-unknown',
    file: 'packages/client/src/session/session-driver.ts',
    find: 'this.#machine.hold(request.lock, listener)',
    replace: '',
    note: 'the session of an embedded program does not know a lock that it got within the call',
    schedule: 'operator-revokes',
  },
]

/** Bugs of the client library around the session machine. */
export const libraryPlants: readonly Bug[] = bugs.map((bug) => ({ ...bug, programs: true }))
