/** The price of an access file, for a user with patterns and a quota among a hundred users. */
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { accessFileAt } from '@holdfast/node/daemon'
import { compare } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { makeFolder } from '../peers/folder.ts'
import { startSide } from '../sides/start-side.ts'
import { connectTo, costOf, unlocking } from './client.ts'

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
  const path = join(makeFolder(), 'access.json')
  const file = accessFileAt(path)
  for (let team = 1; team < 100; team += 1) await file.addUser({ name: `team-${team}` })
  const lock = ['billing', 'billing-*', 'be*']
  const { token } = await file.addUser({ name: 'bench', lock, quota: { locks: 1_000 } })
  await using guarded = startSide('node', path)
  await using plain = startSide('node')
  await using user = await connect(await guarded.hear(), { token })
  await using anybody = await connectTo(plain)
  const { ours, theirs, ratio } = await compare(
    costOf(unlocking(user.lockspace('bench')), guarded),
    costOf(unlocking(anybody.lockspace('bench')), plain),
    forMs,
  )
  return { ratio, detail: `${ours.toFixed(1)} µs, ${theirs.toFixed(1)} µs for a pair` }
}
