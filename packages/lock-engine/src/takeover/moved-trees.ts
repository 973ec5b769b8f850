/**
 * Tracks where a tree went until its new master acknowledges (`taken`). `valueRecordsOf` builds the records
 * of a handover.
 *
 * This covers trees that this node handed over, and trees on which it reported a lock that it has since
 * dropped. Those records may still be in flight, and will create the tree on arrival, possibly unknown to any
 * other node. So this node resends the directory entry in every view. Otherwise a new directory node could
 * open without the name, and appoint a second master. A newer entry from any master replaces the resent one.
 */

import type { Epoch, NodeId } from '@holdfast/primitives'
import { ShardedMap } from '@holdfast/primitives/internal'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { isPlaceholder, isRetained } from '../master/survival.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import type { Mastery } from '../model/view.ts'
import {
  entryFor,
  type Transfer,
  valueWritersMax,
  type WriterRecord,
} from '../protocol/transfer.ts'
import { forEachInSteps, type Job } from '../services/long-work.ts'
import type { ViewChange } from './rule.ts'

/** The trees whose new master has not answered `taken` yet. */
export class MovedTrees {
  readonly #trees = new ShardedMap<ResourceKey, Mastery>()

  add(root: ResourceKey, mastery: Mastery): void {
    this.#trees.set(root, mastery)
  }

  taken(from: NodeId, root: ResourceKey, takenOver: Epoch): void {
    const mastery = this.#trees.get(root)
    if (mastery?.master === from && mastery.takenOver === takenOver) this.#trees.delete(root)
  }

  /** Adds the entries for the directory of the new view. The master gets each one, too, and answers `taken`. */
  *install(change: ViewChange, transfers: Transfer[]): Job {
    for (const [key, mastery] of this.#trees.entries()) {
      // If the tree moves again, the recorded master is obsolete.
      if (change.apply(key, mastery) !== mastery) this.#trees.delete(key)
      else {
        for (const to of new Set([change.directory(key), mastery.master])) {
          transfers.push(entryFor(to, key, mastery))
        }
      }
      yield
    }
  }
}

/**
 * The value block of a resource, for its new master, with every lock that can write it. A retained lock is
 * among them, and its holder will report nothing. A lock that was adopted is in a list of its own: its former
 * holder must not overwrite the value of the adopter.
 */
export function* valueRecordsOf(
  resource: Resource,
  { master: to, takenOver }: Mastery,
  isAdopted: (copy: MasterCopy) => boolean,
): Job<readonly Transfer[]> {
  const { key, value } = resource
  const all: WriterRecord[] = []
  const formers: WriterRecord[] = []
  yield* forEachInSteps(resource.copies(), (copy) => {
    const { holder, lock, granted, grantedAttempt: done, pending } = copy

    if (!canWriteValue(granted) || isPlaceholder(copy)) return
    const list = isAdopted(copy) ? formers : all
    list.push({
      holder,
      // Only a reclaim can report a retained lock. Its node may have restarted, and reused the number.
      lock: isRetained(copy) ? 0 : lock,
      done,

      ...(copy.route && {
        name: { id: copy.route.id, lock: copy.sessionLock, call: copy.grantedCall },
      }),
      ...(pending?.inDoubt === 'maybe' && { inDoubt: true }),
    })
  })
  const transfers: Transfer[] = []
  for (
    let first = 0;
    first === 0 || first < Math.max(all.length, formers.length);
    first += valueWritersMax
  ) {
    const writers = all.slice(first, first + valueWritersMax)
    const adopted = formers.slice(first, first + valueWritersMax)
    const more = adopted.length > 0 && { adopted }
    transfers.push({ to, record: { kind: 'value', key, takenOver, value, writers, ...more } })
  }
  return transfers
}
