// Runs nodes, a client, members and the command over a transport that is not part of Holdfast.
// Give it that transport's module, such as packages/transport/examples/udp-transport.ts:
//
//     npx -c 'node all-four.ts ./udp-transport.ts'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { connect } from 'holdfast'
import { joinCluster } from 'holdfast/join-cluster'
import { embed } from 'holdfast/node'
import { sqlite } from 'holdfast/store-sqlite'

const [module = './udp-transport.ts', file = 'cluster.db'] = process.argv.slice(2)
const transport = { module, options: { host: '127.0.0.1' } }
const shared = { transport, store: sqlite(file), quickStart: true }
const token = 'a-secret-of-some-length'
const say = (line: string): boolean => process.stdout.write(`${line}\n`)

// 1. Two nodes, each in its thread. They find each other through the store.
await using first = await embed({ ...shared, name: 'n1', clientToken: token })
await first.ready()
await using second = await embed({ ...shared, name: 'n2', clientToken: token })
await second.ready()

// 2. A client. Its thread uses the module too, and keeps the lock while the event loop is blocked.
await using client = await connect(first.embedded.address, { transport, token })
await client.lockspace('jobs').request('report', (lock) => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000)
  say(`after 5 s of synchronous work, the lock is ${lock.held ? 'held' : 'lost'}`)
})

// 3. The command. With the right to write to the store, it needs neither an address nor a token.
const words = ['status', '--store', `sqlite:${file}`, '--transport', module]
say((await promisify(execFile)('holdfast', words)).stdout)

// 4. Two members, without locks.
const both = Promise.withResolvers<readonly unknown[]>()
await using _east = await joinCluster({ ...shared, data: 'east', onView: () => undefined })
await using _west = await joinCluster({
  ...shared,
  data: 'west',
  onView({ members, isActive }) {
    if (isActive && members.length === 2) both.resolve(members.map(({ data }) => data))
  },
})
say(`the members are in ${(await both.promise).toSorted().join(' and ')}`)
