/**
 * Takes one lock and holds it until killed. Arguments: the system to measure, its address or port, and the
 * name.
 */
import { connect } from '@holdfast/client'
import { openPostgresLocks } from '../peers/postgres.ts'
import { report } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const [system = '', where = '', name = ''] = process.argv.slice(2)
if (system === 'postgres') {
  const locks = await openPostgresLocks(Number(where))
  await locks.lock(Number(name))
} else {
  const cluster = await connect(where, { token: CLIENT_TOKEN })
  await cluster.lockspace('bench').acquire(name)
}
report('held')
