import type { Bug } from './plant.ts'

const routeCalls = 'apps/node/src/machine/sessions/route-calls.ts'
const lifetimes = 'apps/node/src/machine/sessions/lifetimes.ts'
const routes = 'apps/node/src/machine/routes/routes.ts'
const holder = 'packages/lock-engine/src/reclaim/holder-reclaims.ts'
const openTree = 'packages/lock-engine/src/reclaim/open-tree.ts'
const masterRoutes = 'packages/lock-engine/src/master/routes.ts'

/** Bugs in session failover, from the attach to the last reclaim. */
export const movePlants: readonly Bug[] = [
  {
    name: 'no-room-for-failovers',
    file: 'packages/lock-engine/src/services/capacity.ts',
    find: 'return size <= FEW_LOCKS || size <= Math.min(reserveEnd, this.#shortReserveEnd) - locks',
    replace: 'return size === 0 || locks <= this.#locksMax',
    note: 'the limit for new locks also refuses those that fail over',
    schedule: 'full-nodes-fail',
    programs: true,
  },
  {
    name: 'loop-bridges-a-gap',
    seed: 219,
    file: 'packages/session/src/route/failover.ts',
    find: 'now < this.conn.lease.until || this.ledger.isEmpty',
    replace: 'now < this.conn.lease.until || this.ledger.isEmpty || this.isBlocked',
    also: [
      {
        file: 'packages/session/src/route/failover.ts',
        find: '!this.isBlocked && now >=',
        replace: 'now >=',
      },
    ],
    note: "C8: another node's pong bridges an expiry during a long loop",
    schedule: 'long-loops',
  },
  {
    name: 'side-lease-unrecorded',
    seed: 69_040_001,
    file: lifetimes,
    find: 'return this.grantLease(session, now)',
    replace: 'return this.#context.authorityMs(now)',
    note: 'C9: a node grants a lease over a side connection, and does not record it',
    schedule: 'side-renewals',
  },
  {
    name: 'side-renews-the-ended',
    seed: 69_040_001,
    file: lifetimes,
    find: 'if (id === undefined || id !== idOf',
    replace: 'if (id === undefined) return this.#context.authorityMs(now)\n    if (id !== idOf',
    note: 'C9: a side pong renews a session whose `closed` lies unread',
    schedule: 'side-renewals',
  },
  {
    name: 'reclaim-after-a-gap',
    file: 'packages/session/src/route/failover.ts',
    find: 'now < this.conn.lease.until || this.ledger.isEmpty',
    replace: 'true',
    note: 'a client reclaims although no node has promised anything for a while',
    schedule: 'next-node-lost',
  },
  {
    name: 'newcomer-promises',
    file: routeCalls,
    find: '|| !routes.barrier.takesAttaches',
    replace: '',
    note: 'a node takes a session while some members do not know that node, so their roll calls miss it',
    schedule: 'newcomer-unknown',
  },
  {
    name: 'old-trust-kept',
    seed: 3,
    file: 'packages/session/src/route/session-lease.ts',
    find: "if (update.kind === 'moved') this.withdraw()",
    replace: '',
    note: 'after its `confirm` a client still trusts the longer promise of the last node',
    schedule: 'broken-moves',
  },
  {
    name: 'hang-up-frees-a-route',
    file: 'apps/node/src/machine/sessions/lifetimes.ts',
    find: 'const until = outlives ? this.#leases.until(session) : now',
    replace: `    const until = outlives ? this.#leases.until(session) : now
    const route = this.#context.routes.table.get(session)
    if (route !== undefined && !outlives) route.isGivenUp = true
`,
    note: 'a node that is left behind takes the end of a connection for the end of a program that has moved',
    schedule: 'node-left-behind',
  },
  {
    name: 'forgotten-route-awaited',
    seed: 3,
    file: routes,
    find: '    this.table.delete(route)\n    this.#onFinished(route)\n',
    replace: '    this.table.delete(route)\n    this.#answerDue(route.id)\n',
    note: 'a session that closes in its move keeps the names of a dead node closed',
    schedule: 'clients-close-in-moves',
  },
  {
    name: 'move-without-limit',
    file: routes,
    find: 'if (overdue !== undefined) this.ban(overdue.id, TOO_SLOW)',
    replace: '',
    note: 'a session that begins its move again and again keeps the names of a dead node closed',
    schedule: 'move-never-ends',
  },
  {
    name: 'move-before-confirm',
    file: routeCalls,
    find: 'routes.limit.begin(route, now)',
    replace: "routes.rounds.begin('move', route, () => {})",
    note: 'an attach ends the last route, on which the client may still rely',
    schedule: 'broken-moves',
  },
  {
    name: 'move-ends-higher-routes',
    file: routes,
    find: ' && route.number <= message.route',
    replace: '',
    note: 'the late round of an earlier move ends the present route',
    schedule: 'broken-moves',
  },
  {
    name: 'replaced-route-keeps-records',
    file: 'packages/lock-engine/src/reclaim/reclaims.ts',
    find: 'while (entry !== undefined && entry.lone.size + entry.locks.size > 0) {',
    replace: 'while (false) {',
    note: 'the last node could report a lock that the client has given back since',
    schedule: 'broken-moves',
  },
  {
    name: 'replaced-route-freed-at-once',
    file: routes,
    find: 'this.#node.replace(route.session)\n      this.#startPoll(route)',
    replace: 'this.#node.replace(route.session)\n      this.#node.free(route.session)',
    note: 'the last node sweeps before the client has reclaimed',
    schedule: 'broken-moves',
  },
  {
    name: 'records-of-old-route-dropped',
    file: 'packages/lock-engine/src/engine/takeover-steps.ts',
    find: '    const { key, takenOver } = record\n',
    replace: `    const { key, takenOver } = record
    if (record.route && this.#tables.masters.copies.routes.isPassed(record.route)) return
`,
    also: [
      {
        file: masterRoutes,
        find: '  *forgetStranded(): Job {',
        replace: `  isPassed({ id, number }) {
    return this.#byId.get(id)?.[0].number > number
  }
  *forgetStranded(): Job {`,
      },
    ],
    note: 'a new master drops the record of a lock whose session has begun to move, and opens without it',
    schedule: 'records-come-late',
  },
  {
    name: 'late-request-taken',
    seed: 13,
    file: masterRoutes,
    find: 'for (const lower of all.slice(1)) lower.isOutdated = true',
    replace: '',
    note: 'a master takes a request of the last route, which the client has made again on the next one',
    schedule: 'late-conversions',
  },
  {
    name: 'replay-before-all-answer',
    file: 'apps/node/src/machine/routes/broadcast-rounds.ts',
    find: 'round.waitsFor.size > 0',
    replace: "(round.what !== 'move' && round.waitsFor.size > 0)",
    note: 'the replay begins while the last node still has its records',
    schedule: 'broken-moves',
  },
  {
    name: 'serving-before-masters-answer',
    file: routeCalls,
    find: "enqueue({ kind: 'reclaims-end', session })",
    replace: "enqueue({ kind: 'reclaims-end', session })\n      this.#serve(route)",
    note: 'a route lets the last one sweep while its reclaims are on their way',
    schedule: 'broken-moves',
  },
  {
    name: 'reclaim-lacks-its-place',
    file: holder,
    find: 'pending.order = place',
    replace: '',
    note: 'a waiting request goes to the tail when its node and its master are lost',
    schedule: 'all-crash-in-grace',
  },
  {
    name: 'reclaim-lacks-its-conversion',
    seed: 3,
    file: holder,
    find: 'lockRecord(lock, holders.registry.routeOf(lock), now)',
    replace: '{ ...lockRecord(lock, holders.registry.routeOf(lock), now), conversion: undefined }',
    note: 'a new master takes a mode for held that the lost master has given on',
    schedule: 'answers-die-with-node',
  },
  {
    name: 'reclaim-lacks-its-unlock',
    file: holder,
    find: 'lockRecord(lock, holders.registry.routeOf(lock), now)',
    replace: '{ ...lockRecord(lock, holders.registry.routeOf(lock), now), unlock: undefined }',
    note: 'a lock that the lost master has freed comes back, and keeps its successor out',
    schedule: 'answers-die-with-node',
  },
  {
    name: 'lost-down-conversion-not-applied',
    file: openTree,
    find: '    applyLostDownConversions(tables, copy, record)\n',
    replace: '',
    note: 'a master keeps the mode that the client has left on its last route',
    schedule: 'down-conversions-overtaken',
  },
  {
    name: 'lost-down-conversion-writes-nothing',
    file: openTree,
    find: 'known > resource.value.sequence',
    replace: 'false',
    note: 'the value of a down-conversion is lost with the last route, and the old one stays valid',
    schedule: 'down-conversions-overtaken',
  },
  {
    name: 'repeated-conversion-carried-out',
    seed: 308,
    file: 'packages/lock-engine/src/master/operations.ts',
    find: 'message.call !== undefined && message.call <= copy.grantedCall',
    replace: 'false',
    note: 'a master carries out a conversion again whose answer was lost with the last route',
    schedule: 'late-conversions',
  },
  {
    name: 'unlock-in-flight-writes-again',
    file: 'packages/lock-engine/src/takeover/rebuild.ts',
    find: 'if (resource.value.valid || unlock.value === undefined) return',
    replace: `if (unlock.value === undefined) return
    resource.value = written(resource.value, unlock.value)
    return`,
    note: 'a new master writes the value of an unanswered unlock over a newer one',
    schedule: 'answers-die-with-node',
  },
  {
    name: 'any-reclaim-vouches-for-a-value',
    file: 'packages/lock-engine/src/takeover/surviving-value.ts',
    find: "rankOf(copy.granted) > rankOf('CR') && ",
    replace: '',
    note: 'a new master takes the old value of a lock in NL or CR for valid',
    schedule: 'answers-die-with-node',
  },
  {
    name: 'reclaim-raises-a-mode',
    file: openTree,
    find: 'return copy.granted === mode && isSame(copy.range, range)',
    replace: 'return true',
    note: 'a master confirms a mode that it has never granted',
    schedule: 'lying-client',
  },
  {
    name: 'reclaim-writes-without-right',
    seed: 2,
    file: openTree,
    find: 'canWriteValue(copy.granted) && ',
    replace: '',
    note: 'a lock in NL writes a value through its reclaim',
    schedule: 'lying-client',
  },
  {
    name: 'reclaim-creates-a-tree',
    file: 'packages/lock-engine/src/reclaim/master-reclaims.ts',
    find: '(directory.isOpen(root) ? undefined : this.#takeOver(root, view.epoch))',
    replace: 'this.#takeOver(root, view.epoch)',
    also: [
      {
        file: 'packages/lock-engine/src/reclaim/master-reclaims.ts',
        find: 'if (!takeover.current.isAwaited(root, takenOver)) return undefined // E2',
        replace: '',
      },
    ],
    note: 'a master believes a reclaim of a name that nobody masters, although no view has changed',
    schedule: 'lying-client',
  },
  {
    name: 'newcomer-creates-the-lockspace',
    seed: 10,
    file: 'packages/lock-engine/src/spaces/space.ts',
    find: '!this.#host.isRecovering() || ',
    replace: 'true || ',
    note: 'a new session creates a lockspace with other attributes, before its lost sessions are back',
    schedule: 'all-crash-in-grace',
  },
]
