/** As `master.ts`, in a cluster on a store. Arguments: the number of names, and the URL of the store. */
import { createNode } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { report } from './this-side.ts'

const [lanes, url = ''] = process.argv.slice(2)
const node = await createNode({ store: postgres(url), listen: { port: 0 }, quickStart: true })
const space = (await node.connect()).lockspace('bench')
for (let lane = 0; lane < Number(lanes); lane += 1) {
  await space.acquire(`lane/${lane}`, { mode: 'NL', notify: false })
}
report('mastered')
