import { pathKey } from '../../base/path-key.ts'
import { callAsOperator, drawSession } from '../../faults/admin-commands.ts'
import { delayLink, estatesLag, withFailoverClients } from '../failover/failovers.ts'
import type { Schedule } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/** How many locks or sessions the operator revokes in one round. */
const REVOKES = 12

/**
 * An operator revokes sessions and single locks. Tunnels break often. Sometimes a lock's node dies before it
 * has received the program's acknowledgement.
 */
export const operatorRevokes: Schedule = inRounds({
  name: 'operator-revokes',
  logsFaults: true,
  takesGrace: true,
  prepare: (options) => ({
    ...withFailoverClients(options),
    connectionMs: options.timing.promiseMs,
    tunnelMs: Math.ceil(options.timing.promiseMs / 2),
  }),
  lengthInLeases: 3,
  round(stage) {
    const { promiseMs, random } = stage
    for (let at = 0; at < REVOKES; at += 1) {
      stage.after(random.below(3 * promiseMs), () => revokeOne(stage, at === 0))
    }
  },
})

export function revokeOne(stage: Stage, dies: boolean): void {
  const { random, world } = stage
  const node = random.pick(stage.others())
  // Session 0 keeps the lockspaces open.
  const held = node.machine?.engine.held().filter(({ session }) => session > 0) ?? []
  if (held.length === 0) return
  const converting = held.filter(({ granted, wanted }) => granted && wanted)
  const { session, lock, resource } = random.pick(converting.length > 0 ? converting : held)
  const takesLock = random.chance(2, 3)
  const target = `${node.name}/${session}${takesLock ? `#${lock}` : ''}`
  const engine = node.machine?.engine
  const isOrphan = (): boolean => engine?.isOrphan(session, lock) === true
  if (takesLock && isOrphan()) stage.when(() => !isOrphan(), world.revokesOrphan(pathKey(resource)))
  world.faultLog.add({ kind: 'revocation' }, 0)
  callAsOperator(random.pick(stage.others()), drawSession(random), {
    kind: 'revoke',
    call: 1,
    target,
  })
  if (dies) stage.after(random.below(20), () => node.crash())
}

/**
 * An operator frees single orphans, while clients adopt them or fail over. Orphans on other names must stay.
 */
export const orphansRevoked: Schedule = inRounds({
  name: 'orphans-revoked',
  prepare: estatesLag.prepare,
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random } = stage
    delayLink(stage)
    for (let at = 0; at < 4; at += 1)
      stage.after(random.below(2 * promiseMs), () => revokeOrphan(stage))
  },
})

function revokeOrphan(stage: Stage): void {
  const { promiseMs, random, world } = stage
  const node = random.pick(stage.others())
  const engine = node.machine?.engine
  const orphans = () =>
    engine?.held().filter((one) => !one.unlocking && engine.isOrphan(one.session, one.lock)) ?? []
  if (orphans().length === 0) return
  const { session, lock, resource } = random.pick(orphans())
  const target = `${node.name}/${session}#${lock}`
  const stays = () => orphans().some((one) => one.session === session && one.lock === lock)
  const end = world.revokesOrphan(pathKey(resource))
  callAsOperator(node, drawSession(random), { kind: 'revoke', call: 1, target })
  stage.when(() => !stays(), end)
  stage.expect(2 * promiseMs, () => (stays() ? `the revoked orphan ${target} stays` : undefined))
}
