/**
 * Sessions that repeatedly lock two names, one mastered locally and one remotely. On the next message the
 * process reports its longest wait for each. Arguments: the addresses of both nodes.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { receive, report } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const SPACE = 'bystander'
const [own = '', other = ''] = process.argv.slice(2)
const open = (address: string): Promise<Cluster> => connect(address, { token: CLIENT_TOKEN })

/**
 * Makes the session's node the master of a name whose directory entry is not on the first node, which will be
 * stopped.
 */
async function unaffectedName(cluster: Cluster, prefix: string): Promise<string> {
  for (let number = 0; ; number += 1) {
    await using _ = await cluster.lockspace(SPACE).acquire(`${prefix}/${number}`)
    const resource = { space: SPACE, name: `${prefix}/${number}` }
    for await (const { directory } of cluster.locks({ filter: { resource } }))
      if (directory !== 'n0') return resource.name
  }
}

// Both nodes use the remote name in turn, so that it stays where it is.
const [alone, far, near] = [await open(own), await open(other), await open(own)]
const users = {
  [await unaffectedName(alone, 'local')]: [alone],
  [await unaffectedName(far, 'remote')]: [far, near],
}
report('ready')
const asked = receive()

async function longestWait([name, clusters]: [string, readonly Cluster[]]): Promise<number> {
  const spaces = clusters.map((cluster) => cluster.lockspace(SPACE))
  let longest = 0
  while ((await Promise.race([asked, delay(10)])) === undefined) {
    for (const space of spaces) {
      const from = performance.now()
      await (await space.acquire(name)).unlock()
      longest = Math.max(longest, performance.now() - from)
    }
  }
  return longest
}
report(JSON.stringify(await Promise.all(Object.entries(users).map(longestWait))))
