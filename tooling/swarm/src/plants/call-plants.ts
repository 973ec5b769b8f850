import type { Bug } from './plant.ts'

/** Bugs of ranges, owners, trees, orphans and the rarer terms of calls. */
export const callPlants: readonly Bug[] = [
  {
    name: 'one-row-for-all',
    file: 'apps/node/src/machine/lanes.ts',
    find: '        return input.session\n',
    replace: '        return 1\n',
    also: [
      {
        file: 'apps/node/src/machine/lanes.ts',
        find: "overtakes: (input) => input.kind === 'session-call' && input.call.kind === 'ping',",
        replace: 'overtakes: () => false,',
      },
    ],
    note: 'the calls of a client wait behind all that another one has sent',
    schedule: 'greedy-client',
  },
  {
    name: 'no-tokens-for-the-uses-of-a-kept-lock',
    file: 'packages/lock-engine/src/master/granting.ts',
    find: '  if (has(flags, flag.keep)) tree.counter += usesFrom(token) - 1\n',
    replace: '',
    note: 'the next grant to somebody else has a token that a use of a kept lock had before',
  },
  {
    name: 'overlap-missed-in-the-tree',
    file: 'packages/lock-engine/src/master/interval-tree.ts',
    find: 'while (node !== undefined && reaches(node, start, party)) {',
    replace: 'while (node !== undefined && node.end >= start) {',
    note: 'the search does not look below a range that ends before the wanted one begins',
    schedule: 'quiet-ranges',
  },
  {
    name: 'ranged-writers-together',
    file: 'packages/lock-engine/src/master/claims.ts',
    find: '    if (range === undefined) this.#count(item, mode, 1)\n',
    replace: "    if (range === undefined || mode === 'CW') this.#count(item, mode, 1)\n",
    note: 'a part that is held in CW counts as all of the resource when it is taken and not when it goes',
  },
  {
    name: 'any-order-waiters-skipped',
    file: 'packages/lock-engine/src/master/granting.ts',
    find: '  if (calls === undefined || calls.size === 0) return { isGranted: false, looks: 0 }\n',
    replace: '  if (calls === undefined || calls.size < 2) return { isGranted: false, looks: 0 }\n',
    note: 'a waiter that keeps to no order is passed over at wake-up when it is the only one',
    schedule: 'ranges-lose-masters',
  },
  {
    name: 'conversion-drops-the-old-range',
    file: 'packages/lock-engine/src/takeover/lock-records.ts',
    find: '    range,\n    token,\n    queued,\n',
    replace: '    token,\n    queued,\n',
    note: 'what is told of a lock when its master moves says nothing of its range',
    schedule: 'ranges-lose-masters',
  },
  {
    name: 'owner-forgotten-by-the-new-master',
    file: 'packages/lock-engine/src/takeover/lock-records.ts',
    find: '    owner,\n    parent: parent?.sessionLock,\n',
    replace: '    parent: parent?.sessionLock,\n',
    note: 'after a takeover locks of one owner are in the way of each other',
  },
  {
    name: 'adopts-what-is-held',
    file: 'packages/lock-engine/src/master/operations.ts',
    find: 'const orphan = resource.orphans?.oldest(mode, whose)',
    replace:
      'const orphan = resource.orphans?.oldest(mode, whose) ?? [...resource.copies()].find((one) => one.granted === mode)',
    note: 'a lock is given to an adopter though its holder lives, or though it was adopted already',
  },
  {
    name: 'demoted-keeps-its-mode',
    file: 'packages/lock-engine/src/master/operations.ts',
    find: "  placeGranted(master, copy, 'NL', range)\n",
    replace: '  placeGranted(master, copy, copy.granted as LockMode, range)\n',
    note: 'a conversion that was to go down to NL waits in its old mode',
    schedule: 'quiet-conversions',
  },
  {
    name: 'token-counter-of-its-own-below-the-root',
    file: 'packages/lock-engine/src/master/granting.ts',
    find: 'export function nextToken(master: MasterServices, { tree }: Resource, flags: number): bigint {',
    replace: `export function nextToken(master, resource, flags) {
  resource.counter ??= 0
  const tree = resource === resource.tree.root ? resource.tree : resource`,
    note: 'a name below another that comes and goes repeats its tokens',
  },
  {
    name: 'time-limit-too-early',
    file: 'packages/lock-engine/src/holder/wait-clocks.ts',
    find: 'clock.endsAt = now + clock.leftMs',
    replace: 'clock.endsAt = now + clock.leftMs / 2',
    note: 'a call times out before it has waited for so long',
  },
  {
    name: 'value-moves-by-the-mode-asked-for',
    file: 'packages/lock-engine/src/master/granting.ts',
    find: '  const move = valueMove(copy.granted, mode)\n',
    replace: '  const move = valueMove(copy.granted, wanted.mode)\n',
    note: 'a writer that is granted the alternate does not write, although that mode writes',
    schedule: 'quiet-conversions',
  },
  {
    name: 'purge-of-one-node-asks-all',
    file: 'packages/lock-engine/src/queries/purges.ts',
    find: 'const asked = node === undefined ? members : members.filter((id) => id === node)',
    replace: 'const asked = members',
    note: 'a purge of what one node has left takes the orphans of all nodes',
  },
  {
    name: 'revocation-frees-other-orphans',
    file: 'packages/lock-engine/src/holder/session-calls.ts',
    find: 'atOrBelow(orphan)',
    replace: '[...this.#registry.orphans].filter((one) => one.session === session)',
    note: 'the revocation of one orphan frees all orphans of its session',
    schedule: 'orphans-revoked',
  },
  {
    name: 'unlock-leaves-no-orphan',
    file: 'packages/lock-engine/src/holder/session-calls.ts',
    find: 'else if (unlock.orphan === true) {',
    replace: 'else if (unlock.orphan === true && lock.granted === undefined) {',
    note: 'an unlock with `orphan` gives back only a pending adoption, and frees a granted lock',
    schedule: 'estates-move',
  },
]
