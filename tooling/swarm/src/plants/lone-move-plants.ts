import type { Bug } from './plant.ts'

/** Bugs in the failover of locks that stay compact. */
export const loneMovePlants: readonly Bug[] = [
  {
    name: 'appointment-not-entered',
    file: 'packages/lock-engine/src/reclaim/batch-verdicts.ts',
    find: 'if (holder !== self) directory.put(',
    replace: 'if (false) directory.put(',
    note: 'E4: the directory node forgets whom it has appointed for a claim',
    schedule: 'lone-one-node-fails',
  },
  {
    name: 'claim-takes-a-known-name',
    file: 'packages/lock-engine/src/reclaim/lone-claims.ts',
    find: 'if (holders.lone.hasFullLocksOn(key) || masters',
    replace: 'if (masters',
    note: 'E5: a claim becomes a lone lock beside other locks on its name',
    schedule: 'lone-one-node-fails',
  },
  {
    name: 'halves-freed-at-install',
    file: 'packages/lock-engine/src/lone/master-halves.ts',
    find: "group.state = 'stranded'",
    replace: "group.state = 'freed'",
    note: 'L4: a master frees the compact locks of a lost node while their clients reclaim them',
    schedule: 'lone-next-node-lost',
  },
  {
    name: 'halves-not-swept',
    file: 'packages/lock-engine/src/reclaim/sweep.ts',
    find: 'if (halves !== undefined)',
    replace: 'if (false)',
    note: 'L4: compact locks that nobody has reclaimed stay for ever',
    schedule: 'lone-clients-close-in-moves',
  },
  {
    name: 'half-not-reported',
    file: 'packages/lock-engine/src/lone/holder-halves.ts',
    find: 'apply(keyOfLone(half), half.mastery) !== half.mastery',
    replace: 'false',
    note: 'L5: a holder does not report a compact lock whose master is lost',
    schedule: 'lone-next-node-lost',
  },
  {
    name: 'rebuilt-name-opens-early',
    seed: 12,
    file: 'packages/lock-engine/src/lone/lone-locks.ts',
    find: '!this.#tables.hasOpened(common.takenOver)',
    replace: 'false',
    note: 'L6: the first claim opens a name on which others still reclaim',
    schedule: 'lone-moves-in-recovery',
  },
  {
    name: 'replay-before-the-round',
    file: 'apps/node/src/machine/sessions/route-calls.ts',
    find: 'if (replays) gate.close(session)',
    replace: '',
    note: 'P3: a replay takes effect while the last node still has its records',
    schedule: 'lone-broken-moves',
  },
]
