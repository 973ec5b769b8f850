/** Two workers of `node:cluster` start the same node, one after the other. Prints how each start ended. */
import cluster from 'node:cluster'
import { once } from 'node:events'

if (cluster.isPrimary) {
  const workers = [cluster.fork(), cluster.fork()]
  await Promise.all(workers.map((worker) => once(worker, 'message')))
  for (const options of JSON.parse(process.argv[2] ?? '')) {
    const ends = []
    for (const worker of workers) {
      worker.send(options)
      ends.push(...(await once(worker, 'message')))
    }
    process.stdout.write(`${ends.filter(Boolean).join(' | ')}\n`)
  }
  for (const worker of workers) worker.kill()
} else {
  const { createNode } = await import('../../src/index.ts')
  process.on('message', async (options: object) => {
    const starting = createNode({ name: 'n1', listen: { port: 0 }, ...options })
    process.send?.(await starting.then(() => 'started', String))
  })
  process.send?.('ready')
}
