/** A program whose callback blocks at once, and until a file exists. Without an address it embeds a node. */
import { execFileSync } from 'node:child_process'
import { connect } from '@holdfast/client'
import { embed } from '@holdfast/node'
import { sqlite } from '@holdfast/store-sqlite'

const [name, file, address] = process.argv.slice(2)
const token = process.env.HOLDFAST_CLIENT_TOKEN
const alone = { store: sqlite(`${file}.db`), listen: { port: 0 }, quickStart: true, timing: 'wan' }
await using cluster = await (address
  ? connect(address, { cluster: 'play', token })
  : embed({ ...alone, clientToken: token }))
const work = cluster.lockspace('default').request(name, (lock) => {
  console.log('blocks at', cluster.embedded?.address ?? cluster.node)
  execFileSync('sh', ['-c', 'until [ -e "$0" ]; do sleep 0.1; done', file])
  return `held ${lock.held}`
})
console.log(await work.catch(({ reason }) => `lost ${reason}`))
