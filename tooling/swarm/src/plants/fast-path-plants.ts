import type { Bug } from './plant.ts'

/** The mutations of the fast path for uncontended locks. */
export const fastPathPlants: readonly Bug[] = [
  {
    name: 'calls-skip-the-lease',
    seed: 6,
    schedule: 'eager-client',
    file: 'apps/node/src/machine/short-turns.ts',
    find: 'now >= (this.deadline ?? now) || !membership.mayContinue(now)',
    replace: 'this.deadline === undefined',
    note: 'N1, T2: a node grants in a short turn before it notices that its lease has ended',
  },
  {
    name: 'check-outlasts-its-instant',
    seed: 6,
    schedule: 'eager-client',
    file: 'apps/node/src/machine/short-turns.ts',
    find: ' && now === this.#checkedAt',
    replace: '',
    note: 'Q2: the check of the lease for one frame also serves later frames',
  },
  {
    name: 'short-turn-overtakes',
    seed: 1,
    schedule: 'busy-recovery',
    file: 'apps/node/src/machine/node-machine.ts',
    find: 'return this.#shortTurns.answer(session, call, now)',
    replace:
      'const open = this.membership.mayContinue(now) && this.#sessionManager.heardWhileServing(session, now); if (open) return this.#sessionManager.answerNow(open, call, now)',
    note: 'T3 of short turns: a call takes a short turn ahead of waiting calls, or during recovery',
  },
  {
    name: 'unlock-forgets-the-counter',
    seed: 65,
    file: 'packages/lock-engine/src/compact/idle-names.ts',
    find: 'if (hasManyIdle && isIndexedHere) this.#retire(compact)',
    replace: 'if (hasManyIdle && isIndexedHere) this.#own.names.remove(compact)',
    note: 'L3: a name that is retired at its unlock repeats its fencing tokens',
  },
]
