/** A former member finds a backup with all writes that it knew of, while its cluster has gone on. */
import { deathOf, type SharedRecord } from '@holdfast/membership/internal'
import type { WorldNode } from '../../base/world-node.ts'
import type { Schedule } from '../script/schedule.ts'
import { hasMember, isActiveWithout, type Stage } from '../script/stage.ts'
import { clusterOf, forbid } from './store-copies.ts'
import { cutOff } from './store-deaths.ts'
import { inVariants, restart, type Variant } from './store-former-members.ts'
import { OUTAGE } from './store-worlds.ts'

/** The heirs lose the store and the former member, which must wait for them, and no longer. */
function restore(
  stage: Stage,
  former: WorldNode,
  heirs: readonly WorldNode[],
  backup: SharedRecord | undefined,
): void {
  const { store } = stage.world
  const hasLease = (one: WorldNode): boolean =>
    Boolean(one.machine?.membership.leaseRemaining(one.localNow()))
  const grants = (one: WorldNode): boolean =>
    clusterOf(one) !== backup?.view.clusterId &&
    one.machine?.membership.mayTakeOver(one.localNow()) === true
  const hasNewCluster = (): boolean => stage.world.nodes.some(grants)
  cutOff(stage, heirs)
  store.put(backup)
  store.journal = undefined
  // The new cluster repeats epochs.
  store.hasFailedOver = true
  restart(stage, former)
  forbid(
    stage,
    'a former member has started a second cluster',
    () => hasNewCluster() && heirs.some(hasLease),
  )
  stage.expectRecovery((OUTAGE + 5) * stage.promiseMs, () =>
    hasNewCluster() ? undefined : 'no former member has started a cluster',
  )
}

type Loss = (heirs: readonly WorldNode[]) => void

/** `n2` dies, and `n1` goes on with `n3` and `n4`. The backup is from before or after the eviction of `n2`. */
function afterGrowth(
  backupHas: 'both' | 'one',
  then: (stage: Stage, lose: Loss, heirs: readonly WorldNode[]) => void,
): Variant['play'] {
  return (stage) => {
    const [first, former, heirs] = [
      stage.node('n1'),
      stage.node('n2'),
      ['n3', 'n4'].map(stage.node),
    ]
    const { store } = stage.world
    const early = store.record
    former.crash()
    stage.when(
      () => isActiveWithout(first, former) && store.record?.active === store.record?.view.epoch,
      () => {
        const backup = backupHas === 'both' ? early : store.record
        for (const heir of heirs) restart(stage, heir)
        stage.when(
          () =>
            heirs.every(
              (one) =>
                isActiveWithout(one, former) && heirs.every((other) => hasMember(one, other)),
            ),
          () => then(stage, (cut) => restore(stage, former, cut, backup), heirs),
        )
      },
    )
  }
}

function allGoOn(stage: Stage, lose: Loss, heirs: readonly WorldNode[]): void {
  lose([stage.node('n1'), ...heirs])
}

/** Both members of the backup restart. Only `n1` knows of the heirs. */
function bothRestart(stage: Stage, lose: Loss, heirs: readonly WorldNode[]): void {
  lose(heirs)
  restart(stage, stage.node('n1'))
}

/** The backup was taken in an outage, so its journal has most of the wait. */
function journalHasTheWait(stage: Stage, lose: Loss, heirs: readonly WorldNode[]): void {
  const { store } = stage.world
  allGoOn(stage, lose, heirs)
  const wait = { event: `write ${store.record?.stamp} `, ageMs: (OUTAGE - 1) * stage.promiseMs }
  store.exchange(store.addressOf('n2'), [wait], store.record)
}

/** The backup's only member reads it, and then exits with a proof of its death. */
function exitsOnTheBackup(stage: Stage, lose: Loss, heirs: readonly WorldNode[]): void {
  const [{ store, registers }, first] = [stage.world, stage.node('n1')]
  lose(heirs)
  stage.when(
    () => first.machine?.membership.status(first.localNow()).store?.failure !== undefined,
    () => {
      const { place, serial } = registers.of(first).register.deaths()
      const event = deathOf({ node: first.name, incarnation: first.incarnation ?? '' })
      const known = { ...(store.record as SharedRecord), stamp: '0'.repeat(32) + serial }
      first.crash()
      store.exchange(place, [{ event, ageMs: 0 }], known)
    },
  )
}

/** The backup's only member has restarted and joined again. So its pod has a proof, and a later membership. */
function provesItsDeath(stage: Stage, lose: Loss, heirs: readonly WorldNode[]): void {
  const [{ registers }, first] = [stage.world, stage.node('n1')]
  const event = deathOf({ node: first.name, incarnation: first.incarnation ?? '' })
  restart(stage, first)
  stage.when(
    () => hasMember(first, first),
    () => {
      lose(heirs)
      // As from a member in the slow wait, whose last read was before the restore.
      const by = { node: first.name, incarnation: first.incarnation ?? '' }
      const read = { kind: 'register-request', request: 0, withinMs: stage.promiseMs, by } as const
      registers.serve(first, { ...read, journal: [{ event, ageMs: 0 }] })
    },
  )
}

/** A wrong DNS entry leads a restarted node to a fresh copy. The others go on, and answer its probes. */
function restartsOnACopy(stage: Stage, node: WorldNode): void {
  const copy = stage.world.store.copy()
  const { record } = copy
  stage.world.otherStores.set(node.name, copy)
  stage.atEnd(() => stage.world.otherStores.delete(node.name))
  restart(stage, node)
  forbid(stage, 'a former member has started a cluster on a copy', () => copy.record !== record)
}

/** The only member dies before it learns that it has admitted two more. The backup has its last known write. */
function diesWhileAdmitting(stage: Stage, node: WorldNode): void {
  const [{ store }, heirs] = [stage.world, ['n2', 'n3'].map(stage.node)]
  const heal = store.install((_, { swap }) => {
    if (swap?.next.view.members.length !== 3) return undefined
    heal()
    const backup = store.record
    const meanwhile = (): void => {
      node.crash()
      stage.after(stage.promiseMs / 2, () => restore(stage, node, heirs, backup))
    }
    return { meanwhile }
  })
  stage.atEnd(heal)
  for (const heir of heirs) restart(stage, heir)
}

/** The former member reads the record once, and stays down. Much later that very record is restored. */
function restoredWhileDown(stage: Stage, node: WorldNode): void {
  const [{ store }, heirs] = [stage.world, stage.others(node)]
  const heal = store.cut(
    heirs.map(({ name }) => name),
    'loudly',
  )
  stage.isolate(node)
  restart(stage, node)
  stage.after(stage.promiseMs / 2, () => {
    const { record } = store
    node.crash()
    heal()
    stage.after((OUTAGE + 1) * stage.promiseMs, () => {
      restore(stage, node, heirs, record)
      const wait = { event: `write ${record?.stamp} `, ageMs: OUTAGE * stage.promiseMs }
      store.exchange(store.addressOf(node.name), [wait], record)
    })
  })
}

/** Nothing is lost, and no host can prove a death. Nobody waits for the full outage time. */
function allRestart(stage: Stage): void {
  for (const node of stage.world.nodes) restart(stage, node)
  stage.expectService((OUTAGE - 0.5) * stage.promiseMs, stage.world.nodes)
}

const WITHOUT_PROOFS = { keepsPods: false, tmp: 'kept' } as const

export const earlyLeavers: Schedule = inVariants('former-member-backups', 2 * OUTAGE + 7, [
  { play: afterGrowth('one', allGoOn), nodes: [2, 2] },
  { play: afterGrowth('both', journalHasTheWait), nodes: [2, 2] },
  { play: afterGrowth('both', allGoOn), nodes: [2, 2], store: { exclusiveName: true } },
  { play: afterGrowth('one', exitsOnTheBackup), nodes: [2, 2] },
  { play: diesWhileAdmitting, nodes: [1, 2] },
  { play: allRestart, nodes: [1, 0], store: WITHOUT_PROOFS },
  { play: allRestart, store: { ...WITHOUT_PROOFS, exclusiveName: true } },
  { play: afterGrowth('one', provesItsDeath), nodes: [2, 2] },
  { play: restartsOnACopy },
  { play: afterGrowth('both', bothRestart), nodes: [2, 2], store: { exclusiveName: true } },
  { play: restoredWhileDown },
])
