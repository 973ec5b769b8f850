/** The price of an access file, for a user with patterns and a quota among a hundred users. */
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { accessFileAt } from '@holdfast/node/internal/daemon'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { compareVariants, costOf } from '../measure/variants.ts'
import { makeTempDir } from '../peers/temp-dir.ts'
import { connectTo, unlocking } from '../sides/holdfast.ts'
import { startChild } from '../sides/start-child.ts'

const MANY = 128

export const rightsRows: readonly Row[] = [
  {
    name: 'rights',
    what: 'a user with a quota, 128 in flight, processor time of both sides',
    against: 'a node without an access file',
    atMost: 1.03,
    measure,
  },
]

async function measure({ forMs }: MeasureOptions): Promise<Finding> {
  const path = join(makeTempDir(), 'access.json')
  const file = accessFileAt(path)
  for (let team = 1; team < 100; team += 1) await file.addUser({ name: `team-${team}` })
  const lock = ['billing', 'billing-*', 'be*']
  const { token } = await file.addUser({ name: 'bench', lock, quota: { locks: 1_000 } })
  await using guarded = startChild('node', path)
  await using plain = startChild('node')
  await using user = await connect(await guarded.receive(), { token })
  await using anybody = await connectTo(plain)
  const withRights = costOf(unlocking(user.lockspace('bench')), MANY, [guarded.pid])
  const without = costOf(unlocking(anybody.lockspace('bench')), MANY, [plain.pid])
  const { ours, theirs, ratio } = await compareVariants(withRights, without, forMs)
  return { ratio, detail: `${ours.toFixed(1)} µs, ${theirs.toFixed(1)} µs for a pair` }
}
