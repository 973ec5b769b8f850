/** Recognizes the ledger entries that a compact lock can stand for. */
import { isToken } from '@holdfast/primitives/internal'
import { type CompactLock, mark, packModeAndFlags } from '../model/compact-lock.ts'
import { partsOf } from '../model/fencing-tokens.ts'
import { canWrite, lockModes } from '../model/lock-mode.ts'
import { isPlainLabel } from '../model/plain-calls.ts'
import { keyOf, nameError } from '../model/resource-key.ts'
import { type LedgerEntry, ledgerNumberMax } from '../model/route.ts'
import type { ReclaimTables } from './tables.ts'

const plainFields: ReadonlySet<string> = new Set<keyof LedgerEntry>([
  'lock',
  'resource',
  'mode',
  'notify',
  'alone',
  'token',
  'heldMs',
  'label',
])

/** Returns nothing for an entry that needs a full record, or is invalid. */
export function claimOf(
  tables: ReclaimTables,
  session: number,
  entry: LedgerEntry,
): CompactLock | undefined {
  const { lock, resource, mode, notify, alone, token = 0n, heldMs = 0, label } = entry
  if (!tables.compact.isOn || !isPlain(entry)) return undefined
  if (tables.attributesOf(keyOf(resource)).mastering === 'hash') return undefined
  const { space, name } = resource
  const { era, counter } = partsOf(token)
  const common = tables.compact.names.share({ space, era, takenOver: 0, entryAt: 0, label })
  const terms = packModeAndFlags(mode, notify, alone === true) | mark.claimed
  const since = Math.floor(tables.now - Math.min(heldMs, ledgerNumberMax))
  return { name, common, session, lock, terms, counter, since }
}

function isPlain(entry: LedgerEntry): boolean {
  for (const field in entry) if (!plainFields.has(field)) return false
  const { resource, mode, token, label } = entry
  const isRoot = resource.path === undefined && nameError(resource) === undefined
  if (!isRoot || !lockModes.includes(mode) || !isPlainLabel(label)) return false
  return canWrite(mode) ? isToken(token) : token === undefined
}
