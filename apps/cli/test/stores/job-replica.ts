/** A replica that answers each line of its input: `give NAME`, `redeem TICKET`, `try NAME`, `run NAME`, `finish NAME` or `hang NAME`. */
import { createInterface } from 'node:readline'
import { handOver, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'

const store = postgres(process.argv[2])
const cluster = await embed({ store, listen: { port: 0 }, quickStart: true, closeOn: ['SIGTERM'] })
const space = cluster.lockspace('jobs')
const atLeastMs = 600_000
const commands = {
  give: async (name) => handOver(await space.acquire(name), { withinMs: atLeastMs }),
  redeem: (ticket) => redeem(space, ticket).then(({ name }) => name),
  try: async (name) => (await space.tryAcquire(name)) !== undefined,
  run: (name) => runOnce(space, name, () => undefined, { atLeastMs, returnEarly: true }),
  // The form of the manual's nightly job, which sets its marker after the work.
  finish: async (name) => {
    const options = { atLeastMs, dueAt: performance.timeOrigin, takeOver: true, leaveMark: true }
    void runOnce(space, name, () => undefined, options).catch(() => undefined)
    for (;;) {
      const marks = (await Array.fromAsync(cluster.locks({ scope: 'cluster' }))).filter(
        ({ resource }) => resource.name === `${name}/ran`,
      )
      if (marks.length === 1 && marks[0].orphan) return true
    }
  },
  hang: (name) =>
    new Promise((begun) => {
      const job = () => new Promise(() => begun(true))
      void runOnce(space, name, job, { atLeastMs, leaveMark: true })
    }),
}
for await (const line of createInterface({ input: process.stdin })) {
  const [command, argument] = line.split(' ')
  console.log(String(await commands[command](argument).catch(({ name }) => name)))
}
