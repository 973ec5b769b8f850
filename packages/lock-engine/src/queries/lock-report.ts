import type { NodeName } from '@holdfast/primitives'
import type { LockDetails, LockName, LockReport } from '../model/messages.ts'
import { copyRange } from '../model/range.ts'
import { nameOf } from '../model/resource-key.ts'
import { copyBytes } from '../model/value-block.ts'
import type { LockInfo, LockInfoDetails, LockInfoRef } from '../protocol/query-messages.ts'
import type { NodeNames } from './node-names.ts'

/** Turns a lock as its master sent it into the report for a session. */
export function reportOf(
  info: LockInfo,
  where: { readonly master: NodeName; readonly directory: NodeName },
  names: NodeNames,
): LockReport {
  const { key, holder, session, details, range, wantedRange, ...facts } = info
  return {
    ...facts,
    ...where,
    ...(range === undefined ? {} : { range: copyRange(range) }),
    ...(wantedRange === undefined ? {} : { wantedRange: copyRange(wantedRange) }),
    resource: nameOf(key),
    node: names.nameOf(holder),
    session: String(session),
    ...(details === undefined ? {} : detailsOf(details, names)),
  }
}

function detailsOf(details: LockInfoDetails, names: NodeNames): LockDetails {
  const { value, blockedBy, blocks, moreBlockedBy, moreBlocks, ...counts } = details
  return {
    value: { ...value, bytes: copyBytes(value.bytes) },
    counts,
    blockedBy: blockedBy.map((one) => lockName(one, names)),
    blocks: blocks.map((one) => lockName(one, names)),
    ...(moreBlockedBy ? { moreBlockedBy } : {}),
    ...(moreBlocks ? { moreBlocks } : {}),
  }
}

function lockName({ holder, session, ...facts }: LockInfoRef, names: NodeNames): LockName {
  return { ...facts, node: names.nameOf(holder), session: String(session) }
}
