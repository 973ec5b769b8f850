/** The store loses writes that a former member knew of, and that member is down for most of its wait. */
import type { SharedRecord } from '@holdfast/membership/internal'
import type { WorldNode } from '../../base/world-node.ts'
import type { Schedule } from '../script/schedule.ts'
import { hasMember, type Stage } from '../script/stage.ts'
import { forbid } from './store-copies.ts'
import { cutOff } from './store-deaths.ts'
import { inVariants, restart, type Variant } from './store-former-members.ts'
import { OUTAGE } from './store-worlds.ts'

/** In lease durations. The pause is long enough to interrupt a watch. */
const [LIFE, BACK_OFF] = [OUTAGE - 2, OUTAGE - 1]
const LIVES_MAX = 5

const grants = (one: WorldNode): boolean =>
  one.machine?.membership.mayTakeOver(one.localNow()) === true

/** `n1` admits two members that the backup does not name. */
function afterBackup(
  then: (stage: Stage, node: WorldNode, restore: () => void) => void,
): Variant['play'] {
  return (stage, node) => {
    const [{ store }, heirs] = [stage.world, ['n2', 'n3'].map(stage.node)]
    const backup = store.record as SharedRecord
    const restore = (): void => {
      store.put(backup)
      // The new cluster repeats epochs.
      store.hasFailedOver = true
    }
    for (const heir of heirs) restart(stage, heir)
    stage.when(
      () => heirs.every((one) => grants(one) && heirs.every((other) => hasMember(one, other))),
      () => stage.after(stage.promiseMs, () => then(stage, node, restore)),
    )
  }
}

function loopsWithBackOff(stage: Stage, node: WorldNode, restore: () => void): void {
  let hasGranted = false
  const live = (): void => {
    restart(stage, node)
    stage.after(LIFE * stage.promiseMs, () => {
      hasGranted = grants(node)
      if (hasGranted) return
      node.crash()
      stage.after(BACK_OFF * stage.promiseMs, live)
    })
  }
  for (const other of stage.others(node)) other.crash()
  restore()
  live()
  stage.expectRecovery(LIVES_MAX * (LIFE + BACK_OFF) * stage.promiseMs, () =>
    hasGranted ? undefined : 'a crash loop with back-off has not taken over',
  )
}

/** While it is down, the members go on with their own record. Then the same backup returns. */
function restoredTwice(stage: Stage, node: WorldNode, restore: () => void): void {
  const [{ store }, heirs] = [stage.world, stage.others(node)]
  const { record } = store
  const heal = store.cut(
    heirs.map(({ name }) => name),
    'loudly',
  )
  stage.isolate(node)
  restore()
  restart(stage, node)
  stage.after(stage.promiseMs / 5, () => {
    node.crash()
    store.put(record)
    heal()
  })
  stage.after((OUTAGE + 3) * stage.promiseMs, () => {
    cutOff(stage, heirs)
    restore()
    restart(stage, node)
    forbid(
      stage,
      'a former member has started a second cluster',
      () => grants(node) && heirs.some(grants),
    )
    stage.expectService((OUTAGE + 5) * stage.promiseMs, [node])
  })
}

export const formerMemberDowntime: Schedule = inVariants(
  'former-member-downtime',
  LIVES_MAX * (LIFE + BACK_OFF) + 6,
  [loopsWithBackOff, restoredTwice].flatMap((story) =>
    [false, true].map((exclusiveName) => ({
      play: afterBackup(story),
      nodes: [1, 2] as const,
      store: { exclusiveName },
    })),
  ),
)
