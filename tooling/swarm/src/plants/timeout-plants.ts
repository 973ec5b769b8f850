import type { Bug, Edit } from './plant.ts'

const barrier = 'apps/node/src/machine/routes/reclaim-barrier.ts'
const registrations = 'apps/node/src/machine/routes/registrations.ts'
const registry = 'apps/node/src/machine/routes/session-registry.ts'
const rounds = 'apps/node/src/machine/routes/broadcast-rounds.ts'
const routes = 'apps/node/src/machine/routes/routes.ts'
const extensions = 'apps/node/src/machine/sessions/lease-extensions.ts'
const pings = 'apps/node/src/machine/sessions/pings.ts'
const disk = 'apps/node/src/machine/restart/saved-sessions.ts'
const client = 'packages/session/src/route/session-timeout.ts'
const lease = 'packages/session/src/route/session-lease.ts'

const pollsAlways: Edit = {
  file: routes,
  find: 'mayPoll: () => this.registry.isSettled',
  replace: 'mayPoll: () => true',
}

/** Bugs in the session timeout. */
export const timeoutPlants: readonly Bug[] = [
  {
    name: 'extension-ignored',
    file: lease,
    find: 'Math.max(this.baseUntil, this.extension.until)',
    replace: 'this.baseUntil',
    note: 'a program loses its locks in an outage that the timeout tolerates',
    schedule: 'network-down',
    programs: true,
  },
  {
    name: 'extension-before-the-round',
    file: extensions,
    find: 'registrations.of(route)?.isComplete === true',
    replace: 'true',
    note: 'a client relies on its extension before any member has the entry',
    schedule: 'registration-unheard',
  },
  {
    name: 'majority-registers',
    file: rounds,
    find: 'round.waitsFor.size > 0) return',
    replace: "round.waitsFor.size > (round.what === 'register' ? 1 : 0)) return",
    note: 'a registration does not wait for the last member',
    schedule: 'registration-unheard',
  },
  {
    name: 'unregistered-before-expiry',
    file: registrations,
    find: 'now >= route.extendedUntil && ',
    replace: '',
    note: 'the first ping that asks for no extension removes the entry',
    schedule: 'blocked-then-silent',
  },
  {
    name: 'keepalive-extends',
    file: client,
    find: ' && call !== STAND_IN_CALL',
    replace: '',
    note: 'a hung program keeps its locks for `mayBlockMs` plus the timeout',
    schedule: 'blocked-then-silent',
  },
  {
    name: 'grace-ignores-entries',
    file: barrier,
    find: 'if (!this.#registry.isSettled) return false // T4',
    replace: '',
    note: 'recovery does not wait for the sessions of a lost node',
    schedule: 'silent-holder',
  },
  {
    name: 'entry-timer-starts-at-install',
    file: routes,
    find: 'this.registry.install(view, self)',
    replace: 'this.registry.install(view, self); this.registry.pending.run(1, now)',
    note: 'the wait begins while the evicted node still grants leases',
    schedule: 'silent-holder',
  },
  {
    name: 'later-view-drops-entries',
    file: registry,
    find: 'this.#hasInformedList = false',
    replace:
      "this.#hasInformedList = false; for (const { id } of this.pending.list(0)) this.pending.filter(id, () => id === '')",
    note: 'the next view ends the wait for a session',
    schedule: 'survivors-restart',
  },
  {
    name: 'polls-ignore-entries',
    file: routes,
    find: 'this.barrier.hasGraceElapsed &&\n',
    replace: '(this.barrier.hasGraceElapsed || !this.registry.pending.isEmpty) &&\n',
    also: [pollsAlways],
    note: 'members start and answer polls while they await a session',
    schedule: 'move-reaches-one',
  },
  {
    name: 'polls-despite-its-entry',
    ...pollsAlways,
    note: 'a member answers a poll, and accepts the client afterwards',
    schedule: 'move-reaches-one',
  },
  {
    name: 'deferred-polls-stay',
    file: routes,
    find: 'this.#passes.push(this.rounds.resumePolls())',
    replace: '',
    note: 'a poll that had to wait is never sent',
    schedule: 'move-dies-with-client',
  },
  {
    name: 'leavers-entries-dropped',
    file: registry,
    find: 'for (const entry of leftBehind)',
    replace: 'for (const entry of view.ghosts.length > 0 ? leftBehind : [])',
    note: 'nobody waits for the silent clients of a node that has left',
    schedule: 'all-leave-in-silence',
  },
  {
    name: 'move-adds-no-entry',
    file: registry,
    find: 'member !== undefined && entry !== undefined',
    replace: "member !== undefined && entry !== undefined && what !== 'move'",
    note: 'after a failover no member knows the session',
    schedule: 'silent-after-move',
  },
  {
    name: 'move-removes-higher-entries',
    file: registry,
    find: 'one.route >= route\n',
    replace: 'one.route === route\n',
    note: 'a late `move` removes the entry of the current route',
    schedule: 'moves-overtake',
  },
  {
    name: 'empty-session-inherits',
    file: client,
    find: 'if (!this.#ledger.isEmpty) next.lease',
    replace: 'next.lease',
    note: 'a session without locks keeps its extension through a failover',
    schedule: 'move-reaches-one',
  },
  {
    name: 'old-expiry-outlasts-the-offer',
    file: lease,
    find: 'extension.until < this.offer.until ? extension : this.offer',
    replace: 'extension',
    note: 'a client relies on more than its next node has recorded',
    schedule: 'timeout-lowered',
  },
  {
    name: 'offer-counts-at-once',
    file: lease,
    find: 'extension.until < this.offer.until ? extension : this.offer',
    replace: 'this.offer',
    note: 'a client relies on an offer before its `move` has reached all members',
    schedule: 'move-reaches-one',
  },
  {
    name: 'list-without-routes',
    file: routes,
    find: 'this.registry.list(this.registrations.entries(), now)',
    replace: 'this.registry.list([], now)',
    note: 'a new member does not learn the registered routes',
    schedule: 'only-a-joiner-survives',
  },
  {
    name: 'pending-entries-not-adopted',
    file: registry,
    find: 'if (!this.isInformed) for',
    replace: 'if (false) for',
    note: 'a new member does not learn for whom the others wait',
    schedule: 'survivors-restart',
  },
  {
    name: 'no-full-wait',
    file: registry,
    find: 'if (!this.#hasInformedList) this.#awaitUnknown()',
    replace: '',
    note: 'after a restart of all nodes nobody waits for unknown sessions',
    schedule: 'all-restart-in-silence',
  },
  {
    name: 'joiners-open-the-barrier',
    file: barrier,
    find: ' || !this.#registry.isInformed) return false',
    replace: ') return false',
    also: [
      {
        file: registry,
        find: 'this.isInformed && this.pending.isEmpty',
        replace: 'this.pending.isEmpty',
      },
    ],
    note: 'new members send `reclaims-done` before they have the lists',
    schedule: 'all-restart-in-silence',
  },
  {
    name: 'later-view-ends-the-full-wait',
    file: registry,
    find: 'this.#hasInformedList = false',
    replace: "this.#hasInformedList = false; this.pending.filter('', () => false)",
    note: 'the next view ends the wait for unknown sessions',
    schedule: 'all-restart-in-silence',
  },
  {
    name: 'unconfirmed-ghost-has-no-sessions',
    file: registry,
    find: ' || view.ghosts.some((one) => one.isUnconfirmed)',
    replace: '',
    note: 'nobody waits for the sessions of a view that the store has lost',
    schedule: 'registered-in-lost-view',
  },
  {
    name: 'former-timeout-forgotten',
    file: registry,
    find: 'view.former ?? view.timing]',
    replace: 'view.timing]',
    note: 'a lower timeout applies to leases that were granted before',
    schedule: 'timeout-lowered',
  },
  {
    name: 'extension-without-drift',
    file: pings,
    find: 'lifetimes.forClients(extension.forMs)',
    replace: 'extension.forMs',
    note: 'an extension on a slow clock outlasts that on a fast one',
    schedule: 'silent-holder',
  },
  {
    name: 'extension-before-the-write',
    file: disk,
    find: 'return { forMs, isRegistered: false }',
    replace: 'return { forMs, isRegistered: true }',
    note: 'a single voter extends a lease before its disk has the session',
    schedule: 'registered-on-a-slow-disk',
  },
]
