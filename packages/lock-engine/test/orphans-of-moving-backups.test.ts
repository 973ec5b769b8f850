/** An orphan stays when its node leaves while a third session inherits its backup. */
import { describe, expect, test } from 'vitest'
import type { LockMode } from '../src/model/messages.ts'
import { allBut } from './harness/cluster.ts'
import { TICKET, ticketed } from './harness/tickets.ts'
import { type Session, type ViewOptions, World } from './harness/world.ts'

/** Node 1 has the orphan, and node 2 its backup. The grant of node 3 to the heir on node 4 is on its way. */
function grantToHeir(mode: LockMode): { world: World; second: Session; heir: Session } {
  const world = new World({ nodes: 5, onStep: ({ engine }) => engine.checkInvariants() })
  const first = world.hold(world.session(3), 'a', 'NL')
  const [main, second, heir] = [ticketed(world, 1), ticketed(world, 2), world.session(4)]
  const lock = world.hold(main, 'a', mode, { persistent: true })
  world.unlock(first)
  world.continue(second, main, TICKET, [lock.number])
  world.settle()
  world.close(main)
  world.changeView({ leaving: [1, 2] })
  world.continue(heir, second, TICKET)
  while (!kindsToHeir(world).includes('granted')) expect(world.cluster.deliverOne()).toBe(true)
  return { world, second, heir }
}

function kindsToHeir({ cluster }: World): readonly unknown[] {
  return cluster.underWay(3, 4).map((message) => (message as { readonly kind: string }).kind)
}

function changeUnheard(world: World, options: ViewOptions = {}): void {
  const view = world.propose(options)
  world.installAll(view)
  world.activateAll(view)
  world.cluster.settle(allBut('3>4'))
}

const heirs = ['hears', 'ends', 'unlocks', 'asks a new master', 'asks a new master and unlocks']

/** How many orphans are left when all sessions have ended. */
function orphansAfter(mode: LockMode, nodes: readonly number[], how: string): number {
  const { world, second, heir } = grantToHeir(mode)
  if (nodes.includes(2)) world.close(second)
  for (const node of nodes) world.halt(node, { mute: true })
  changeUnheard(world)
  if (how === 'ends') world.close(heir)
  if (how.startsWith('asks')) changeUnheard(world, { leaving: [3] })
  world.settle()
  if (how.endsWith('unlocks')) world.call(heir, { kind: 'unlock', lock: 1 })
  for (const session of [second, heir]) world.close(session)
  world.settle()
  return world.ask(world.session(5)).filter(({ orphan }) => orphan).length
}

describe.each(['EX', 'PR'] as const)('an orphan in %s', (mode) => {
  test.each([1, 2])('stays until its unlock when node %i leaves', (node) => {
    // Without node 2 the new master has no backup for the heir, so the heir has nothing to unlock.
    const last = node === 2 ? 1 : 0
    expect(heirs.map((how) => orphansAfter(mode, [node], how))).toEqual([1, 1, 0, 1, last])
  })

  // The page of limits names this case. No node has a record of the lock for the new master.
  test('is lost when both nodes leave, but only if the master changes, too', () => {
    expect(heirs.map((how) => orphansAfter(mode, [1, 2], how))).toEqual([1, 1, 0, 0, 0])
  })
})
