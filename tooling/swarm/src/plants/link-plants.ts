import type { Bug } from './plant.ts'

const order = 'packages/session/src/ledger/scheduler.ts'
const links = 'packages/session/src/links/links.ts'
const failover = 'packages/session/src/failover/failover.ts'
const routes = 'packages/recovery/src/failover/routes.ts'
const party = 'packages/session/src/links/deadlock-party.ts'
const joint = 'packages/lock-engine/src/deadlock/joint-parties.ts'

const ofLinks: readonly Bug[] = [
  {
    name: 'link-unrecorded',
    file: links,
    find: "link.phase = 'recording'\n    this.#outdateRecord()",
    replace: "link.phase = 'recording'\n    if (this.#record === 'current') this.#onRecorded()",
    note: 'Z1: a link takes locks although the home has not recorded it',
    schedule: 'links-break',
  },
  {
    name: 'record-erased-under-locks',
    file: links,
    find: 'if (!this.#isInUse(link)) this.#close(link, now) // Z2',
    replace: 'this.#close(link, now)',
    note: 'Z2: a session closes a lost link that has locks, and the home erases its record',
    schedule: 'links-break',
  },
  {
    name: 'lost-link-ignored',
    file: links,
    find: 'this.#session.failOver() // Z3',
    replace: 'continue',
    note: 'Z3: a session does not fail over when it has lost a link with locks',
    schedule: 'links-break',
  },
  {
    name: 'lost-route-ignored',
    file: failover,
    find: "(kind === 'route-lost') this.failOver()",
    replace: "(kind === 'route-lost') return",
    note: 'Z3: a session does not fail over when its home reports the loss of a link',
    schedule: 'links-break',
  },
  {
    name: 'home-answers-under-its-lease',
    file: routes,
    find: 'home === undefined && !hasStartedPoll // Z4',
    replace: 'false',
    note: 'Z4: the locks of a broken link are freed while the home still grants the lease',
    schedule: 'links-break',
  },
  {
    name: 'link-polls-once',
    file: routes,
    find: 'if (route.home !== undefined) this.rounds.begin(POLL',
    replace: 'if (false) this.rounds.begin(POLL',
    note: "Z4: a member answers a link's only poll, and the client then attaches there",
    schedule: 'links-break',
  },
  {
    name: 'home-ignores-lost-host',
    seed: 4,
    file: 'packages/recovery/src/failover/route-links.ts',
    find: 'route.links.every((host) => this.isMember(host))) return // Z5',
    replace: 'true) return',
    note: "Z5: the names of a link's dead node open before the session has failed over",
    schedule: 'link-node-fails',
  },
  {
    name: 'link-has-a-lease',
    file: 'apps/node/src/machine/sessions/route-calls.ts',
    find: 'if (route.home !== undefined) return false',
    replace: '',
    note: 'C6: the node of a link grants a lease, too',
    schedule: 'links-break',
  },
  {
    name: 'extension-leaves-links-out',
    file: 'apps/node/src/machine/sessions/lifetimes.ts',
    find: 'route?.links.length === 0 &&',
    replace: 'route !== undefined &&',
    note: 'C6: a home without locks waits only for its base lease, although the links have locks',
    schedule: 'links-break',
  },
  {
    name: 'links-outlive-their-session',
    file: 'packages/session/src/ledger/ledger.ts',
    find: 'if (!unlocks.has(number)) this.#drop',
    replace: 'if (!unlocks.has(number) && !this.locks.get(number)?.sender) this.#drop',
    note: 'C7: the end of a session loses only the locks at its home',
    schedule: 'links-break',
  },
  {
    name: 'link-overtakes',
    seed: 38,
    file: order,
    find: 'sender.isShared = true',
    replace: '',
    note: 'U1: a call on a link passes an earlier call on its name',
  },
  {
    name: 'first-link-overtakes',
    seed: 4,
    file: links,
    find: 'ledger.calls.each()',
    replace: '[]',
    note: 'U1: a call on the first link passes a call from before that link opened',
  },
  {
    name: 'link-overtakes-conversion',
    seed: 38,
    file: order,
    find: 'if (converter === sender)',
    replace: 'if (true)',
    note: 'U2: a request on a link comes before the down-conversion that another node has answered',
  },
  {
    name: 'queued-call-never-settles',
    file: order,
    find: '    const occupied = open.tree as',
    replace: "    if (open.state === 'queued') return\n    const occupied = open.tree as",
    note: 'the unlock of a lock waits behind the request that waits for it',
  },
  {
    name: 'link-is-a-party',
    file: party,
    find: 'link?.conn.isJoint === false',
    replace: 'false',
    note: 'J1: the deadlock search takes a link for another program, and misses a cycle through it',
  },
  {
    name: 'program-waits-for-itself',
    file: joint,
    find: 'if (suspects.length === 0) return []',
    replace: 'return []',
    note: 'a call waits for ever for a lock that its program holds on another link',
  },
  {
    name: 'own-lock-needs-the-search',
    file: party,
    find: 'if (blocker === undefined) return',
    replace: 'return',
    note: 'J2: a call waits for a lock that its program holds on another link, until the search comes',
  },
  {
    name: 'backlog-out-of-order',
    file: 'packages/session/src/ledger/lanes.ts',
    find: 'lane.addLast(noted)',
    replace: 'lane.addFirst(noted)',
    note: 'U3: of the requests that have waited in the backlog, a later one begins first',
    schedule: 'broken-failovers',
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

/** Virtual clients have no links, but they fail over under all checkers. */
const ofKeptLeases: readonly Bug[] = [
  {
    name: 'failover-shortens-lease',
    file: failover,
    find: 'if (!ledger.isEmpty) next.lease.keep(last.lease.until)',
    replace: '',
    note: 'C2: a session gives up its extension in a failover, and loses its locks in the next fault',
    schedule: 'silent-after-failover',
  },
  {
    name: 'kept-lease-untold',
    file: failover,
    find: '...entries, ...leaseMs })',
    replace: '...entries })',
    note: 'C2: a client relies on the lease of its last node, and does not tell the next one',
    schedule: 'failover-reaches-one',
  },
  {
    name: 'kept-lease-not-awaited',
    file: 'apps/node/src/machine/sessions/route-calls.ts',
    find: 'leaseMs > 0 ? now + onOwnClock(leaseMs) : -Infinity',
    replace: '-Infinity',
    note: 'C2: a node replaces the earlier routes before its own lease lasts as long as theirs',
    schedule: 'failover-after-lowering',
  },
  {
    name: 'empty-session-keeps-lease',
    seed: 2,
    file: failover,
    find: 'if (!ledger.isEmpty) next.lease.keep(',
    replace: 'next.lease.keep(',
    note: 'C2: a session without locks keeps its lease through a failover, and no node waits for that',
    schedule: 'call-in-failover',
  },
]

/** Mutations of the rules for links, by which a busy program reaches the masters directly, and for the one lease behind them. */
export const linkPlants: readonly Bug[] = [
  ...ofLinks.map((bug): Bug => ({ ...bug, programs: true })),
  ...ofKeptLeases,
]
