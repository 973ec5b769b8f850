/**
 * Saves and restores value blocks across the restart of a single-node cluster. The next start treats them as
 * a handover from a previous master.
 *
 * Invariant: a saved value stays valid only if all its writers (PW or EX, orphans aside) are reclaimed.
 * Otherwise a writer could change the protected data and die during the restart, and the next holder would
 * read a stale value marked valid.
 */
import { type Check, hasShape, isListOf } from '@holdfast/primitives/internal'
import { stayingAsOrphans } from '../../holder/subtree.ts'
import { isOrphan } from '../../master/survival.ts'
import { valueOfCompact } from '../../model/compact-lock.ts'
import { internalSession } from '../../model/lock-id.ts'
import { canWriteValue } from '../../model/lock-mode.ts'
import { keyOfPath, nameOf } from '../../model/resource-key.ts'
import { invalidated } from '../../model/value-block.ts'
import { isWriterName } from '../../protocol/transfer.ts'
import type { Tables } from '../tables.ts'
import {
  isSavedName,
  isSavedValueBlock,
  type SavedValue,
  savedBytesMax,
  savedFieldBytes,
  savedLocksMax,
} from './saved-lock.ts'

/** Checks a saved value that comes from a disk. */
export const isSavedValue: Check<SavedValue> = hasShape<SavedValue>(
  {
    resource: isSavedName,
    value: isSavedValueBlock,
    writers: isListOf(isWriterName, savedLocksMax),
  },
  {},
)

/**
 * See `LockEngine.saveValues`. Values get the space that remains after reserving for the locks that may
 * become orphans.
 */
export function saveValues(
  { masters, holders, compact }: Tables,
  sessions: ReadonlySet<number>,
): { readonly values: readonly SavedValue[]; readonly hasAllValues: boolean } {
  const saved: SavedValue[] = []
  let capacity = savedBytesMax
  const staying = stayingAsOrphans(holders.registry.locks.each())
  for (const held of holders.registry.locks.each()) {
    const { session, key, survival, value } = held
    if (sessions.has(session) && survival === undefined && !staying.has(held)) continue
    capacity -= savedFieldBytes + 2 * key.length + (value.block?.bytes.length ?? 0)
  }
  // A value that nobody has written is valid, too, but matters least.
  const resources = [...masters.trees.resources].sort(
    (a, b) => Number(a.value.sequence === 0) - Number(b.value.sequence === 0),
  )
  for (const resource of resources) {
    const { key, value } = resource
    const copies = [...resource.copies()].filter(({ session }) => session !== internalSession)
    if (copies.length === 0) continue
    const all = copies.filter((copy) => canWriteValue(copy.granted) && !isOrphan(copy))
    const writers = all.flatMap(({ route, session, sessionLock: lock, grantedCall: call }) =>
      route !== undefined && sessions.has(session) ? { id: route.id, lock, call } : [],
    )
    capacity -= (1 + writers.length) * savedFieldBytes + 2 * key.length + value.bytes.length
    if (capacity < 0 || saved.length === savedLocksMax)
      return { values: saved, hasAllValues: false }
    saved.push({
      resource: nameOf(key),
      value: writers.length < all.length ? invalidated(value) : value,
      writers,
    })
  }
  // The value of a rebuilt compact lock is lost, and must not come back as one that nobody has written.
  const hasAllValues = ![...compact.names].some(
    (one) => one.session !== 0 && !valueOfCompact(one).valid,
  )
  return { values: saved, hasAllValues }
}

/** See `LockEngine.restoreValue`. Of two values for one resource the first one counts. */
export function restoreValue(tables: Tables, { resource, value, writers }: SavedValue): void {
  const { self, epoch: takenOver } = tables.view
  const key = keyOfPath(resource)
  if (!tables.takeover.current.isAwaited(key, takenOver)) return
  const unreported = writers.map((name) => ({ holder: self, lock: 0, done: 0, name }))
  const known = tables.masters.trees.treeOf(key)?.takenOver ?? takenOver
  const root = tables.takeover.master.accept(self, {
    kind: 'value',
    key,
    takenOver: known,
    value,
    writers: unreported,
  })
  if (root !== undefined) tables.directory.index(root, { master: self, takenOver })
  tables.handleOwnMessages()
}
