import type { Bug } from './plant.ts'

const machine = 'packages/session/src/machine/session-machine.ts'
const ledger = 'packages/session/src/ledger/ledger.ts'
const lease = 'packages/session/src/connection/session-lease.ts'

/** Bugs in the client's session state machine. */
export const clientPlants: readonly Bug[] = [
  {
    name: 'trust-beyond-the-authority',
    file: lease,
    find: 'Math.min(authorityMs, leaseMs)',
    replace: 'leaseMs',
    note: 'a client trusts its locks for a whole lease, although the node may act for a shorter time',
    schedule: 'sleepy-clients',
  },
  {
    name: 'trust-without-drift',
    seed: 3,
    file: lease,
    find: ' * (1 - RHO)) / (1 + RHO)',
    replace: ')',
    note: 'a client takes its clock for as fast as that of the node',
    schedule: 'sleepy-clients',
  },
  {
    name: 'late-pong-counts-in-full',
    file: lease,
    find: 'this.extend(ping.at,',
    replace: 'this.extend(now,',
    note: 'the trust counts from the arrival of a pong, not from the sending of its ping',
    schedule: 'sleepy-clients',
  },
  {
    name: 'unnoticed-time-not-taken-off',
    seed: 20,
    file: lease,
    find: 'this.#leaseMs) - this.#guardMs',
    replace: 'this.#leaseMs)',
    note: 'a client trusts its locks too long when its clock stood still for a moment',
    schedule: 'sleepy-clients',
  },
  {
    name: 'clock-jump-ignored',
    file: machine,
    find: "kind === 'clock-jumped') this.#onClockJumped(input.lostMs ?? Infinity, now)",
    replace: "kind === 'clock-jumped') this.#ping(now)",
    note: 'a client goes on with its locks after its machine was suspended',
    schedule: 'sleepy-clients',
  },
  {
    name: 'pong-from-before-the-jump',
    file: lease,
    find: 'askedAt - lostMs',
    replace: 'askedAt',
    note: 'a client trusts an answer to a ping from before its machine was suspended',
    schedule: 'sleepy-clients',
  },
  {
    name: 'stand-in-trusts-a-whole-lease',
    seed: 2,
    file: lease,
    find: 'this.extend(update.at, update.authorityMs)',
    replace: 'this.extend(update.at, this.#leaseMs)',
    note: 'C9: a program that has blocked trusts its locks for a whole lease, although the node may act for a shorter time',
    schedule: 'sleepy-clients',
  },
  {
    name: 'grant-without-trust',
    file: machine,
    find: 'isGrant && now >= this.trustedUntil',
    replace: 'false',
    note: 'a grant that waited in the socket of a process that hung is passed on',
    schedule: 'sleepy-clients',
  },
  {
    name: 'deadline-not-watched',
    seed: 2,
    file: machine,
    find: 'this.ledger.heldCount > 0 ? Math.min(this.#dueAt, until) : this.#dueAt',
    replace: 'this.#dueAt',
    note: 'a program is told of its lost locks when the next ping is due',
  },
  {
    name: 'loss-told-last',
    file: ledger,
    find: '    const unlocks = new Map(',
    replace: `    for (const open of this.calls.values()) this.#abandon(open, endedWithSession(open.asked))
    const unlocks = new Map(`,
    note: 'a program hears how its calls end before it hears that its locks are lost',
  },
  {
    name: 'call-ends-twice',
    file: ledger,
    find: "    this.#settle(open, 'ended')\n    if (lock !== undefined && lock.state",
    replace:
      "    this.#settle(open, 'ended')\n    this.calls.set(end.call, open)\n    if (lock !== undefined && lock.state",
    note: 'a call that had its completion ends once more with its session',
  },
  {
    name: 'kept-lock-used-while-it-goes-back',
    seed: 145,
    file: 'packages/session/src/machine/kept-uses.ts',
    find: 'return this.isIdle && this.#usesLeft > 0',
    replace: 'return !this.#isInUse && this.#usesLeft > 0',
    note: 'a client begins the next use of a kept lock that it has given back, because somebody else wants it',
  },
]
