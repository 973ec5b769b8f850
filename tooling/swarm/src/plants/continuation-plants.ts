import type { Bug } from './plant.ts'

const former = 'packages/lock-engine/src/continuation/former-sessions.ts'
const heir = 'packages/lock-engine/src/continuation/heir-sessions.ts'

/** Bugs of sessions that continue each other. */
export const continuationPlants: readonly Bug[] = [
  {
    name: 'ticket-not-checked',
    file: former,
    find: 'entry?.ticket !== undefined && isSameSecret(entry.ticket, ticket)',
    replace: 'entry !== undefined',
    note: 'a program gets the locks of another one by the name of its session',
    schedule: 'slow-moves',
  },
  {
    name: 'former-session-goes-on',
    file: 'packages/lock-engine/src/holder/registry.ts',
    find: '    entry.isContinued = true\n',
    replace: '',
    note: 'a session that another one continues is granted more, and keeps its locks',
    schedule: 'slow-moves',
  },
  {
    name: 'handed-over-unsure',
    file: former,
    find: 'lock.pending !== undefined || lock.cancel !== undefined',
    replace: 'false',
    note: 'a lock is offered to the heir while its master still has to hear of a conversion',
    schedule: 'late-conversions',
  },
  {
    name: 'broken-connection-frees-locks',
    file: 'apps/node/src/machine/session-desk.ts',
    find: 'outlives ? this.#promises.until(session) : now',
    replace: 'now',
    note: 'a node frees the locks of a broken connection while their owner trusts them',
  },
  {
    name: 'session-expires-early',
    file: 'apps/node/src/machine/session-desk.ts',
    find: 'this.#promises.pass(now)',
    replace: 'this.#promises.pass(now + 100)',
    note: 'a node ends the session of a silent program, and frees its locks while the program trusts them',
    schedule: 'sleepy-clients',
  },
  {
    name: 'moving-locks-not-kept',
    file: 'apps/node/src/machine/endings.ts',
    find: '    ending.until = Math.max(ending.until, now + forMs)\n',
    replace: '',
    note: 'a node answers the pings of a continued session, and frees its locks all the same',
    schedule: 'slow-moves',
  },
  {
    name: 'next-promise-ignored',
    file: 'packages/session/src/machine/trust.ts',
    find: '    this.#heirs.push(heir)\n',
    replace: '',
    note: 'a program trusts its former node for a lock that the next node has already',
    schedule: 'next-node-fails',
  },
  {
    name: 'backup-used-too-late',
    file: 'packages/session/src/machine/former-sessions.ts',
    find: 'former.hadBackups || ',
    replace: '',
    also: [
      {
        file: 'packages/lock-engine/src/master/master-table.ts',
        find: 'adopted, copy)\n        this.#dismissBackup(copy)',
        replace: 'adopted, copy)',
      },
    ],
    note: 'a backup that the master hears of late takes the lock away from a later session',
    schedule: 'broken-moves',
  },
  {
    name: 'backup-used-too-early',
    file: 'packages/lock-engine/src/holder/holder-table.ts',
    find: 'if (pending === undefined) this.#sayTook(lock)\n      else ',
    replace: 'this.#sayTook(lock)\n      if (pending !== undefined) ',
    note: 'the first lock goes while its backup is on its way, and a move loses the lock',
    schedule: 'master-dies-unheard',
  },
  {
    name: 'move-meets-leaving-backup',
    file: heir,
    find: 'own?.unlock === undefined ? undefined : own',
    replace: 'undefined',
    note: 'a lock does not move to the session that is giving its backup back',
    schedule: 'broken-moves',
  },
  {
    name: 'backup-of-an-old-mode',
    file: 'packages/lock-engine/src/master/master-table.ts',
    find: ' && former.ask <= held.ask',
    replace: '',
    note: 'a backup gets the mode that its lock had before a down-conversion',
    schedule: 'late-conversions',
  },
  {
    name: 'moved-lock-becomes-orphan',
    file: 'packages/lock-engine/src/holder/session-calls.ts',
    find: 'if (this.#registry.adoptedEarly.has(lock)) {',
    replace: 'if (false) {',
    note: 'a persistent lock that has moved stays at its former node as an orphan that nobody can adopt',
    schedule: 'estates-move',
  },
  {
    name: 'stale-backup-spares-value',
    file: 'packages/lock-engine/src/master/backups.ts',
    find: 'partner.granted === granted &&\n    isSame(partner.range, range)',
    replace: 'true',
    note: 'a value stays valid after its writer is lost, because a backup in an earlier mode is left',
    schedule: 'late-conversions',
  },
  {
    name: 'trust-of-the-next-session',
    file: 'packages/session/src/machine/session-machine.ts',
    find: 'const isTooLate = this.#held.size > 0 && now >= this.#trust.until',
    replace:
      'const isTooLate = this.#held.size > 0 && now >= this.#trust.until && !this.#continuation.isAdrift',
    also: [
      {
        file: 'packages/session/src/machine/session-machine.ts',
        find: 'return this.#held.size > 0 ? Math.min',
        replace: 'return this.#held.size > 0 && !this.#continuation.isAdrift ? Math.min',
      },
    ],
    note: 'a program trusts a lock by its next session before that session has the lock',
  },
  {
    name: 'backup-leaves-an-orphan',
    file: 'packages/lock-engine/src/holder/subtree.ts',
    find: 'has(traits, flag.persistent) && !has(traits, flag.backup)',
    replace: 'has(traits, flag.persistent)',
    note: 'a persistent lock and its backup leave two orphans',
    schedule: 'estates-move',
  },
  {
    name: 'adopted-beside-its-backup',
    file: 'packages/lock-engine/src/master/survival.ts',
    find: 'isOrphan(copy) && partnerOf(copy) === undefined',
    replace: 'isOrphan(copy)',
    note: 'a program adopts an orphan while its former program goes on with the backup',
    schedule: 'estates-lag',
  },
  {
    name: 'revoked-locks-end-with-connection',
    file: 'apps/node/src/machine/session-desk.ts',
    find: "this.#endByNode(session, 'revoked', now, detail)",
    replace:
      "(this.#sessions.outlive(session, 0), this.#endByNode(session, 'revoked', now, detail))",
    note: 'the node frees the locks of a revoked session when its connection breaks, and the client has not heard',
    schedule: 'operator-revokes',
  },
]
