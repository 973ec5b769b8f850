/** Recognizes what a programmer has used a lock for. */
import type { LockReport, ResourceName } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import { recipeLabels } from '@holdfast/lock-engine/internal'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import { partOf, semaphoreOf } from './semaphores.ts'

/** A recipe, as tables name it. */
export type Kind = 'semaphore' | 'election' | 'runOnce' | 'read-write' | 'web lock' | 'file'

/** The parent of all web locks of a lockspace. */
export const WEB_ROOT = 'all'

const BY_LABEL = new Map<string | undefined, Kind>([
  [recipeLabels.election, 'election'],
  [recipeLabels.runOnce, 'runOnce'],
  [recipeLabels.turn, 'runOnce'],
  [recipeLabels.readWrite, 'read-write'],
  [recipeLabels.web, 'web lock'],
])

const MODES: Readonly<Record<Kind, Readonly<Record<string, string>>>> = {
  semaphore: { EX: 'slot' },
  election: { PW: 'leader', EX: 'leader' },
  runOnce: {},
  'read-write': { PR: 'read', EX: 'write' },
  'web lock': { PR: 'shared', PW: 'exclusive', EX: 'exclusive' },
  file: { PR: 'read', EX: 'write' },
}

/** `undefined` for a plain lock. */
export function kindOf(lock: LockReport): Kind | undefined {
  const { resource, label, owner = '' } = lock
  if (partOf(lock)) return 'semaphore'
  if (reservedFor(lock) === 'a runOnce marker') return 'runOnce'
  if (/^file-[\w-]{16}$/.test(owner)) return 'file'
  // The pieces of long names have no label.
  const isWeb = resource.space === 'web-locks' || resource.name.startsWith('-piece:')
  return isWeb && (resource.path?.[0] ?? resource.name) === WEB_ROOT
    ? 'web lock'
    : BY_LABEL.get(label)
}

/** The name of a lock or a row for people. A web lock goes without its root, which no programmer has written. */
export function shownName(
  of: LockReport | { readonly resource: ResourceName; readonly kind?: Kind | undefined },
): string {
  const { resource } = of
  const isWeb = ('queue' in of ? kindOf(of) : of.kind) === 'web lock'
  return writeResource(
    isWeb && resource.path?.join() === WEB_ROOT ? { ...resource, path: [] } : resource,
  )
}

/** As `shownName`, but a part of a semaphore has the name of the whole. */
export function rowNameOf(lock: LockReport): string {
  const semaphore = semaphoreOf(lock)
  return semaphore ? writeResource(semaphore) : shownName(lock)
}

/** True for a lock that only serves its recipe, such as that of an election's follower. */
export function isAuxiliary(lock: LockReport): boolean {
  const kind = kindOf(lock)
  if (kind === 'semaphore') return partOf(lock)?.inUse === 0
  if (lock.label === recipeLabels.turn) return true
  return kind !== undefined && lock.granted === (kind === 'election' ? 'CR' : 'NL')
}

/** The granted mode in the words of its recipe, such as `read`. */
export function modeOf(lock: LockReport): string {
  const [kind, mode = ''] = [kindOf(lock), lock.granted]
  return (kind && MODES[kind][mode]) ?? mode
}

/** The holder without the label and range that only its recipe has given it. */
export function asWritten(lock: LockReport): LockReport {
  const { label: _, range: __, ...rest } = lock
  return (kindOf(lock) ?? 'file') === 'file' ? lock : rest
}
