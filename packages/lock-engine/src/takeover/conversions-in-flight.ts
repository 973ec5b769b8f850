/**
 * The new master decides which mode and range a lock has, when the answer to its conversion was lost with the old master.
 *
 * A conversion upwards needs no decision: the lock has its old mode, and the conversion is queued or asked again. But a
 * conversion may also give something up, for example from PR to CW. The old master may have carried it out and granted the
 * old mode to others. A living old master reports the outcome for locks in PW or EX. For all other locks the new master
 * infers the outcome from conflicts between the granted locks (`fitting-claims.ts`), as Linux dlm does. The inference is safe,
 * because the holder stopped relying on the old mode when it asked.
 *
 * A conversion with `demote` always counts as demoted. A writer may have come and gone since, and the program must hear of that.
 *
 * The new master also renews the token of each such lock. `restoreOrder` puts the queues of a resource into their old order.
 */

import { lacksToken, nextToken } from '../master/granting.ts'
import type { MasterServices } from '../master/master-services.ts'
import { noteDemoted, noteInDoubt, orderOf } from '../master/pending-call.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import type { Claim } from '../model/conversion.ts'
import { lockKey } from '../model/lock-id.ts'
import { canWrite, canWriteValue } from '../model/lock-mode.ts'
import type { ConversionInFlight, WriterRecord } from '../protocol/transfer.ts'
import { whichMovedOn } from './fitting-claims.ts'
import type { RebuiltLock, RebuiltResource } from './rebuild-state.ts'
import { hasWholeResource } from './surviving-value.ts'

/** A lock with such a conversion, and the rest of its holder's record. */
interface InFlight {
  readonly copy: MasterCopy
  readonly lock: RebuiltLock
  readonly conversion: ConversionInFlight
}

/** Gives each lock with such a conversion the mode and range that it has. */
export function resolveConversions(master: MasterServices, rebuilt: RebuiltResource): void {
  const { resource, locks, handedOver } = rebuilt
  const all = [...resource.copies()].flatMap((copy): InFlight[] => {
    const lock = locks.get(copy)
    return lock?.conversion === undefined ? [] : [{ copy, lock, conversion: lock.conversion }]
  })
  for (const { copy, lock } of all) if (!hasWholeResource(copy, lock)) lock.write = 'maybe'
  const named = handedOver && [...handedOver.writers, ...handedOver.adopted]
  const writers = named && new Map(named.map((one) => [lockKey(one), one]))
  const unresolved = all.filter((one) => !writers || !resolveByHandover(master, one, writers))
  const movedOn = whichMovedOn(
    resource,
    new Map(unresolved.map((one) => [one.copy, newClaimOf(one)])),
  )
  for (const one of unresolved)
    if (one.conversion.demote || movedOn.has(one.copy)) complete(master, one)
  // `complete` has put each queued conversion at the tail.
  if (all.length > 0) restoreOrder(resource)
  for (const { copy, lock } of all) {
    // Any earlier master may have carried the conversion out, and granted the old claim to others with higher tokens.
    renewToken(master, copy)
    // The holder may not know what its lock has, so the answer to the conversion has to tell it.
    noteInDoubt(copy, lock.write)
  }
}

/**
 * Decides a conversion from PW or EX by the handover, and returns false for any other mode. The handover names each writer
 * with its last granted attempt. A writer that is missing there has been converted already.
 */
function resolveByHandover(
  master: MasterServices,
  inFlight: InFlight,
  writers: ReadonlyMap<string, WriterRecord>,
): boolean {
  const { copy, lock, conversion } = inFlight
  if (!canWriteValue(copy.granted)) return false
  const writer = writers.get(lockKey(copy))
  if (writer === undefined || writer.done >= conversion.ask) {
    complete(master, inFlight)
    lock.write = 'done'
  } else lock.write = writer.inDoubt === true ? 'maybe' : 'due'
  return true
}

/** The least that the lock has if the conversion was carried out. */
function newClaimOf({ copy, conversion: { demote, mode, range } }: InFlight): Claim {
  return demote ? { mode: 'NL', range: copy.range } : { mode, range }
}

/**
 * Gives the lock the mode and range that the old master had given it. The call itself stays queued, or is asked again. The
 * conversion of a writer may have written the value block, so the holder's older value does not count.
 */
function complete(master: MasterServices, inFlight: InFlight): void {
  const { copy, lock, conversion } = inFlight
  const { mode, range } = newClaimOf(inFlight)
  const { resource } = copy
  resource.remove(copy)
  if (canWriteValue(copy.granted)) lock.value = undefined
  copy.granted = mode
  copy.range = range
  copy.grantedAttempt = conversion.ask
  if (conversion.demote) noteDemoted(copy)
  resource.insert(copy)
  master.watch(copy)
}

function renewToken(master: MasterServices, copy: MasterCopy): void {
  const { granted = 'NL', resource, traits } = copy
  if (!canWrite(granted)) copy.token = undefined
  else if (!lacksToken(master, granted, resource)) copy.token = nextToken(master, resource, traits)
}

/** Calls keep the order in which the old master queued them. Each record has the place of its call. */
export function restoreOrder(resource: Resource): void {
  for (const queue of [resource.converting, resource.waiting]) {
    const inOrder = [...queue].sort(byPlace)
    for (const copy of inOrder) {
      resource.remove(copy)
      resource.insert(copy)
      resource.nextPlace = Math.max(resource.nextPlace, orderOf(copy) + 1)
      resource.headPlace = Math.min(resource.headPlace, orderOf(copy) - 1)
    }
  }
}

/** The order of a queue. */
function byPlace(a: MasterCopy, b: MasterCopy): number {
  return orderOf(a) - orderOf(b) || a.holder - b.holder || a.lock - b.lock
}
