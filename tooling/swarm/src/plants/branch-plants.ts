import type { Bug } from './plant.ts'

const order = 'packages/session/src/ledger/scheduler.ts'
const branches = 'packages/session/src/program/branches.ts'
const party = 'packages/session/src/program/deadlock-party.ts'
const joint = 'packages/lock-engine/src/deadlock/joint-parties.ts'

const bugs: readonly Bug[] = [
  {
    name: 'branch-overtakes',
    file: order,
    find: 'sender.isShared = true',
    replace: '',
    note: 'U1: a call in a branch passes an earlier call on its name',
  },
  {
    name: 'first-branch-overtakes',
    seed: 17,
    file: branches,
    find: 'ledger.calls.each()',
    replace: '[]',
    note: 'U1: a call in the first branch passes a call from before that branch opened',
  },
  {
    name: 'branch-overtakes-conversion',
    seed: 2,
    file: order,
    find: 'if (converter === sender)',
    replace: 'if (true)',
    note: 'U2: a request in a branch comes before the down-conversion that another node has answered',
  },
  {
    name: 'queued-call-never-settles',
    file: order,
    find: "sender.isShared && was === 'sent'",
    replace: "sender.isShared && was !== 'unsent' && open.state === 'ended'",
    note: 'the unlock of a lock waits behind the request that waits for it',
  },
  {
    name: 'branch-loses-alone',
    seed: 28,
    file: branches,
    find: "hasLostLocks || end.reason === 'revoked'",
    replace: "end.reason === 'revoked'",
    note: 'C7: a program loses only the locks of one branch',
  },
  {
    name: 'branches-outlive-the-first',
    seed: 6,
    file: branches,
    find: 'one.stop(primary.ended)',
    replace: 'void one',
    note: 'C7: a program loses only the locks of its first session',
  },
  {
    name: 'idle-first-session-gives-up',
    seed: 10,
    file: 'packages/session/src/failover/failover.ts',
    find: ' && this.#options.isRelied?.() !== true',
    replace: '',
    note: 'a first session without locks ends during the grace, and with it the locks of its branches',
    schedule: 'all-crash-in-grace',
  },
  {
    name: 'branch-takes-short-lease',
    seed: 80,
    file: branches,
    find: 'return canFailOver ? session : primary',
    replace: 'return session',
    also: [
      {
        file: 'apps/node/src/machine/sessions/first-leases.ts',
        find: 'route.number > 1 ||',
        replace: 'true ||',
      },
    ],
    note: 'C6: a new branch at a partitioned node takes locks on the last moments of its lease',
    schedule: 'branch-node-fails',
  },
  {
    name: 'branch-is-a-party',
    file: 'packages/session/src/machine/session-machine.ts',
    find: 'this.nextNumber(), now, this.isJoint',
    replace: 'this.nextNumber(), now, false',
    note: 'the deadlock search takes a branch for another program, and misses a cycle through it',
  },
  {
    name: 'program-waits-for-itself',
    file: joint,
    find: 'if (suspects.length === 0) return []',
    replace: 'return []',
    note: 'a call waits for ever for a lock that its program holds in another session',
  },
  {
    name: 'own-lock-needs-the-search',
    file: party,
    find: 'other === session ?',
    replace: 'true ?',
    note: 'J2: a call waits for a lock that its program holds in another session, until the search comes',
  },
  {
    name: 'branches-leave-alone',
    file: 'packages/client/src/lockspace/open-lockspace.ts',
    find: 'if (refusal !== undefined) throw',
    replace: 'if (false) throw',
    note: 'a leave that one session refuses frees the NL locks of the others',
  },
  {
    name: 'backlog-out-of-order',
    file: 'packages/session/src/ledger/lanes.ts',
    find: 'lane.addLast(noted)',
    replace: 'lane.addFirst(noted)',
    note: 'U3: of the requests that have waited in the backlog, a later one begins first',
    schedule: 'broken-moves',
  },
  {
    name: 'call-passes-the-pause',
    file: order,
    find: 'this.#paused.has(root.space)',
    replace: 'false',
    note: 'U4: a request after a leave reaches its node first, and is freed with the lockspace',
  },
  {
    name: 'all-programs-one-party',
    seed: 20,
    file: 'packages/lock-engine/src/deadlock/tables-graph.ts',
    find: '.slice(0, partyLengthMax)',
    replace: '.slice(0, 1)',
    note: 'the search takes the sessions of two programs as one party, and denies a call that is on no cycle',
  },
]

/**
 * Mutations of the rules for direct sessions (branches), by which a busy program connects straight to the
 * masters.
 */
export const branchPlants: readonly Bug[] = bugs.map((bug) => ({ ...bug, programs: true }))
