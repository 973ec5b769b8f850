/** The price of an access file, for a user with patterns and a quota among a hundred users. */
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { accessFileAt } from '@holdfast/node/internal/daemon'
import { type Compared, compared, medians, WARM_UP_MS } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { makeTempDir } from '../peers/temp-dir.ts'
import { startChild } from '../sides/start-child.ts'
import { connectTo, costOf, unlocking } from './client.ts'

/** Host noise exceeds the target bound, so the sides alternate in many short rounds. */
const ROUND_MS = 50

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
  const withRights = costOf(unlocking(user.lockspace('bench')), guarded)
  const without = costOf(unlocking(anybody.lockspace('bench')), plain)
  await withRights(WARM_UP_MS)
  await without(WARM_UP_MS)
  const rounds: Compared[] = []
  while (rounds.length < forMs / ROUND_MS) {
    rounds.push(compared(await withRights(ROUND_MS), await without(ROUND_MS)))
  }
  const { ours, theirs, ratio } = medians(rounds)
  return { ratio, detail: `${ours.toFixed(1)} µs, ${theirs.toFixed(1)} µs for a pair` }
}
