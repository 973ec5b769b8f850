import type { Bug } from './plant.ts'

/** Bugs of recovery and of the composition. */
export const recoveryPlants: readonly Bug[] = [
  {
    name: 'open-before-all-told',
    file: 'packages/recovery/src/coordinator.ts',
    find: '  if (!everybodyRebuilt(round)) return // R1\n',
    replace: '',
    note: 'recovery ends before all survivors report',
  },
  {
    name: 'open-before-active',
    file: 'packages/recovery/src/coordinator.ts',
    find: '  if (!round.active) return // R2\n',
    replace: '',
    note: 'taken over before the evicted have stopped',
  },
  {
    name: 'stale-rebuilt-counts',
    file: 'packages/recovery/src/coordinator.ts',
    find: '  if (message.epoch !== round.view.epoch) return // R3\n',
    replace: '',
    note: 'second failure during recovery keeps the first answers; needs view changes in quick succession',
    schedule: 'link-lags',
  },
  {
    name: 'transfers-forgotten',
    file: 'packages/recovery/src/coordinator.ts',
    find: "context.emit({ kind: 'send', to, message: { kind: 'transfer', epoch: view.epoch, records } })",
    replace: 'void [to, records]',
    note: 'survivors say they told everything, and told nothing',
  },
  {
    name: 'ghost-locks-freed-at-install',
    file: 'packages/recovery/src/coordinator.ts',
    find: '  yield* sendPortion(round, context)\n',
    replace:
      '  yield* context.tables.activate(context.now) ?? []\n  yield* sendPortion(round, context)\n',
    note: "a dead node's locks freed before it has provably stopped; needs a node that is cut off, not dead",
  },
  {
    name: 'pending-calls-not-sent-again',
    file: 'packages/recovery/src/coordinator.ts',
    find: '  yield* context.tables.resume() ?? []\n',
    replace: '',
    note: 'waiters and calls in flight lost on remaster',
  },
  {
    name: 'dead-locks-never-freed',
    file: 'packages/recovery/src/coordinator.ts',
    find: '  yield* context.tables.activate(context.now) ?? []\n',
    replace: '',
    note: 'locks of a dead node block for ever on resources that did not move',
  },
  {
    name: 'takeover-without-activation',
    file: 'apps/node/src/machine/lock-layer.ts',
    find: '|| !membership.mayTakeOver(now)) return false // N3',
    replace: ') return false',
    note: 'N3',
  },
  {
    name: 'act-without-lease',
    file: 'apps/node/src/machine/lock-layer.ts',
    find: 'this.#node.isActing() && !this.#isInStep',
    replace: '!this.#isInStep',
    note: 'N1: a node without authority grants',
  },
  {
    name: 'sessions-not-told',
    file: 'apps/node/src/machine/node-machine.ts',
    find: "    if (!may) this.#desk.closeAll('authority-lost', now) // N2\n",
    replace: '',
    note: 'N2; the own deadline of clients may hide it: the swarm needs embedded sessions that rely on the node alone',
  },
  {
    name: 'packets-of-a-former-start',
    file: 'apps/node/src/machine/node-machine.ts',
    find: ' || packet.to !== this.#self.incarnation) return',
    replace: ') return',
    note: 'needs a node that restarts within the life of packets',
    schedule: 'restart-unnoticed',
  },
  {
    name: 'newer-epoch-not-held',
    file: 'apps/node/src/machine/peer-links.ts',
    find: 'first !== undefined && first.epoch <= this.#installed',
    replace: 'first !== undefined',
    note: 'messages of a view that is not installed yet',
  },
]
