// Takes a lock at one of the given nodes, prints its fencing token, and holds it until its input ends.
import { once } from 'node:events'
import { connect } from '@holdfast/client'

const token = process.env.HOLDFAST_CLIENT_TOKEN
const cluster = await connect(process.argv.slice(2), { token, patienceMs: 120_000 })
const lock = await cluster.lockspace('job').acquire('shared')
console.log(`${lock.token}`)
await once(process.stdin.resume(), 'end')
await cluster.close()
