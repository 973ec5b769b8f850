/** Runs a job with `runOnce` and its defaults. Arguments: its name, and `hang` or `fail`. */
import { connect } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'

const [name, end] = process.argv.slice(2)
await using cluster = await connect()
const ran = await runOnce(cluster.lockspace('default'), name, { atLeastMs: 600_000 }, async () => {
  console.log('began')
  if (end === 'hang') await new Promise(() => undefined)
  if (end === 'fail') throw new Error('disk full')
})
console.log(ran)
