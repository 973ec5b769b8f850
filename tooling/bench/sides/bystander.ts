/**
 * Sessions that use two names again and again: one that its own node masters, and one that another node masters. At
 * the next message it tells its longest wait for each. Arguments: the addresses of both nodes.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { connect, type Lockspace } from '@holdfast/client'
import { hear, tell } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const [own = '', other = ''] = process.argv.slice(2)
const open = async (address: string): Promise<Lockspace> =>
  (await connect(address, { token: CLIENT_TOKEN })).lockspace('bystander')
// The first user of a name becomes its master. Both nodes use the remote name in turn, so that it stays there.
const users = { local: [await open(own)], remote: [await open(other), await open(own)] }
for (const [name, [first]] of Object.entries(users)) await first?.request(name, () => undefined)
tell('ready')
const asked = hear()

async function longestWait([name, spaces]: [string, readonly Lockspace[]]): Promise<number> {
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
tell(JSON.stringify(await Promise.all(Object.entries(users).map(longestWait))))
