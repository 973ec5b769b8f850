import type { NodeName } from '@holdfast/primitives'
import type { LockDetails, LockName, LockReport } from '../model/messages.ts'
import { ownRange } from '../model/range.ts'
import { nameOf } from '../model/resource-key.ts'
import { ownBytes } from '../model/value-block.ts'
import type { ToldDetails, ToldLock, ToldName } from '../protocol/query-messages.ts'
import type { NodeNames } from './node-names.ts'

/** Turns a lock as its master sent it into the report for a session. */
export function reportOf(
  told: ToldLock,
  where: { readonly master: NodeName; readonly directory: NodeName },
  names: NodeNames,
): LockReport {
  const { key, holder, session, details, range, wantedRange, ...facts } = told
  return {
    ...facts,
    ...where,
    ...(range === undefined ? {} : { range: ownRange(range) }),
    ...(wantedRange === undefined ? {} : { wantedRange: ownRange(wantedRange) }),
    resource: nameOf(key),
    node: names.nameOf(holder),
    session: String(session),
    ...(details === undefined ? {} : detailsOf(details, names)),
  }
}

function detailsOf(details: ToldDetails, names: NodeNames): LockDetails {
  const { value, blockedBy, blocks, moreBlockedBy, moreBlocks, ...counts } = details
  return {
    value: { ...value, bytes: ownBytes(value.bytes) },
    counts,
    blockedBy: blockedBy.map((one) => lockName(one, names)),
    blocks: blocks.map((one) => lockName(one, names)),
    ...(moreBlockedBy ? { moreBlockedBy } : {}),
    ...(moreBlocks ? { moreBlocks } : {}),
  }
}

function lockName({ holder, session, ...facts }: ToldName, names: NodeNames): LockName {
  return { ...facts, node: names.nameOf(holder), session: String(session) }
}
