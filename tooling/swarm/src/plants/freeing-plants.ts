import type { Bug } from './plant.ts'

const routes = 'packages/recovery/src/failover/routes.ts'
const grace = 'packages/recovery/src/failover/reclaim-barrier.ts'
const lifetimes = 'apps/node/src/machine/sessions/lifetimes.ts'
const layer = 'apps/node/src/machine/locks/lock-layer.ts'
const letGo = "route.isGivenUp && route.phase === 'serving' && !route.hasStartedPoll"

/** Bugs in the rules that say when the locks of a session may be freed. */
export const freeingPlants: readonly Bug[] = [
  {
    name: 'session-expires-early',
    seed: 3,
    file: lifetimes,
    find: 'this.#leases.pass(now)',
    replace: 'this.#leases.pass(now + 100)',
    note: 'a node ends the session of a silent program, and frees its locks while the program trusts them',
    schedule: 'sleepy-clients',
  },
  {
    name: 'freed-without-roll-call',
    seed: 8,
    file: routes,
    find: letGo,
    replace: "route.phase === 'serving'",
    note: 'Rule 5: a node frees the locks when its own promise ends, although the client trusts another node',
    schedule: 'slow-failovers',
  },
  {
    name: 'no-roll-call-for-unfinished-route',
    file: routes,
    find: letGo,
    replace: "route.isGivenUp || route.phase !== 'serving'",
    note: 'Rule 5: a node frees what a client has reclaimed there, when that client has failed over again',
    schedule: 'broken-failovers',
  },
  {
    name: 'roll-call-before-promise-ends',
    file: lifetimes,
    find: 'end(session)) this.#freeAt(session, this.#leases.until(session) ?? now)',
    replace: 'end(session)) this.#freeAt(session, now)',
    note: 'Rule 5: a node calls the roll when a connection ends, and the client has not attached elsewhere yet',
    schedule: 'operator-revokes',
  },
  {
    name: 'grace-in-inactive-view',
    seed: 2,
    file: grace,
    find: '||\n      !membership.mayTakeOver(now)',
    replace: '',
    note: "Rule 4: a member's grace elapses while an evicted node may still have granted a lease",
    schedule: 'next-node-lost',
  },
  {
    name: 'roll-call-in-inactive-view',
    file: routes,
    find: 'return this.barrier.hasGraceElapsed &&',
    replace: 'return',
    note: 'Rule 5: members answer a roll call while the client may trust an evicted node',
    schedule: 'next-node-lost',
  },
  {
    name: 'round-survives-a-view',
    seed: 2,
    file: 'packages/recovery/src/failover/broadcast-rounds.ts',
    find: 'return this.#restartUpTo(this.#lastAsk)',
    replace: `for (const [ask, round] of [...this.#byAsk]) {
      const lost = [...round.waitsFor].filter((id) => !members.includes(id))
      if (lost.length < round.waitsFor.size) this.#ask(ask, round)
      else for (const id of lost) this.onAnswer(id, ask)
    }
    return [].values()`,
    note: 'Rule 5: a round ends when the last member that has not answered is evicted',
    schedule: 'next-node-lost',
  },
  {
    name: 'higher-routes-hold-nothing-back',
    file: routes,
    find: "number > route && phase !== 'serving'",
    replace: 'false',
    note: 'Rule 5: a member answers a roll call while the client still replays there',
    schedule: 'broken-failovers',
  },
  {
    name: 'lower-routes-hold-answers-back',
    file: routes,
    find: "number > route && phase !== 'serving'",
    replace: "phase !== 'serving'",
    note: 'Rule 5: the roll calls of two routes wait for each other',
    schedule: 'clients-die-in-failovers',
  },
  {
    name: 'no-sweep',
    file: 'packages/lock-engine/src/reclaim/reclaims.ts',
    find: 'route !== undefined && sweeps',
    replace: 'false',
    note: 'Rule 5: the locks that nobody has reclaimed stay for ever',
    schedule: 'clients-die-in-failovers',
  },
  {
    name: 'sweep-ignores-the-route',
    file: 'packages/lock-engine/src/master/routes.ts',
    find: 'this.#forget(route)\n    return route',
    replace: 'this.#forget(route)\n    return route && (this.#byId.get(route.id)?.[0] ?? route)',
    note: 'Rule 5: a sweep frees the locks of the session, also those that were reclaimed',
    schedule: 'broken-failovers',
  },
  {
    name: 'sweep-leaves-the-value-valid',
    seed: 2,
    file: 'packages/lock-engine/src/reclaim/sweep.ts',
    find: 'if (canWriteValue(granted))',
    replace: 'if (false)',
    note: 'a value stays valid although its writer has died in a failover',
    schedule: 'clients-die-in-failovers',
  },
  {
    name: 'reclaims-done-before-activation',
    file: grace,
    find: '|| !(this.hasGraceElapsed || this.#isJoining)',
    replace: '',
    note: 'Rule 6: a member says `reclaims-done` while clients may still come from a lost node',
    schedule: 'all-crash-in-grace',
  },
  {
    name: 'reclaims-done-ignores-routes',
    seed: 4,
    file: grace,
    find: 'if (isUnfinished(route))',
    replace: 'if (false)',
    note: 'Rule 6: a member says `reclaims-done` while a client still replays there',
    schedule: 'failovers-in-recovery',
  },
  {
    name: 'reclaims-done-counts-for-next-view',
    seed: 4,
    file: grace,
    find: '    this.#done.clear()\n',
    replace: '',
    also: [{ file: grace, find: 'this.#done.size === view', replace: 'this.#done.size >= view' }],
    note: 'Rule 6: a master opens by what the members have said in an earlier view',
    schedule: 'failovers-in-recovery',
  },
  {
    name: 'open-without-reclaims-done',
    seed: 4,
    file: layer,
    find: '||\n      !routes.barrier.areAllDone(epoch)',
    replace: '',
    note: 'Rule 6: a master opens as soon as the view is active',
    schedule: 'failovers-in-recovery',
  },
  {
    name: 'retained-freed-without-reclaims-done',
    seed: 4,
    file: layer,
    find: '    const epoch = membership.view?.epoch ?? 0\n',
    replace: `    const epoch = membership.view?.epoch ?? 0
    if (epoch !== this.freedIn && routes.barrier.hasGraceElapsed) {
      this.freedIn = epoch
      for (const rest = this.engine.activate(now); rest?.next(now).done === false; );
    }
`,
    note: 'a calm master frees the locks of a lost node while their clients replay elsewhere',
    schedule: 'failovers-in-recovery',
  },
  {
    name: 'waiters-of-lost-node-dropped',
    file: 'packages/lock-engine/src/takeover/retained-locks.ts',
    find: "copy.route !== undefined && copy.placed && copy.queue !== 'granted'",
    replace: 'false',
    note: 'a waiting request loses its place with its node',
    schedule: 'failovers-in-recovery',
  },
  {
    name: 'every-broken-connection-frees',
    file: lifetimes,
    find: 'if (isDead) this.#endedSessions',
    replace: 'this.#endedSessions',
    note: 'Rule 7: a node frees the locks of a broken connection while their client trusts them',
    schedule: 'broken-failovers',
  },
  {
    name: 'local-reset-counts-as-death',
    file: 'apps/node/src/gateway/proof-of-death.ts',
    find: 'const isDead = isPidFree(pid)',
    replace: 'const isDead = true',
    note: 'Rule 7: a node frees the locks of a live program on its machine, whose connection was reset',
    schedule: 'broken-failovers',
  },
  {
    name: 'ban-forgotten',
    file: 'apps/node/src/machine/sessions/route-calls.ts',
    find: 'const ban = routes.banOf(id)',
    replace: 'const ban = undefined',
    note: 'Rule 7: a revoked session goes on at another node, because its client has not heard',
    schedule: 'operator-revokes',
  },
  {
    name: 'ban-skips-the-promise',
    file: lifetimes,
    find: "if (this.#sessions.has(session)) this.endByNode(session, 'revoked', now, detail)",
    replace: `this.#leases.forget(session)
    if (this.#sessions.has(session)) this.endByNode(session, 'revoked', now, detail)`,
    note: 'Rule 7: a node frees the locks of a revoked session before its client has heard',
    schedule: 'operator-revokes',
  },
  {
    name: 'node-leaves-with-routes',
    seed: 11,
    file: 'apps/node/src/machine/shutdown/graceful-shutdown.ts',
    find: 'times.isHandedOver && (this.#isQuiet || this.#hasOnlyExtensions(now))',
    replace: 'times.isHandedOver',
    note: 'a node leaves while clients still trust it, and no view waits for that',
    schedule: 'failovers-in-recovery',
  },
  {
    name: 'no-wait-for-the-grace',
    file: grace,
    find: 'if (needsGrace(view))',
    replace: 'if (false)',
    note: 'T10: the members take over while clients of 0.5.0 trust a lost node for its grace',
    schedule: 'grace-of-an-older-node',
  },
  {
    name: 'founder-ignores-the-grace',
    file: 'packages/membership/src/by-store/bootstrap.ts',
    find: ' + clientsMs',
    replace: '',
    note: 'a node founds a cluster on an empty store while clients trust the last one for its grace',
    schedule: 'record-lost-in-grace',
  },
]
