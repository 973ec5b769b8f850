/**
 * Saturates a node with locks on ever new names, and keeps the newest ones. It begins at the first message, and answers the
 * second one with its number of grants. Argument: the address.
 */
import { connect, type Lock } from '@holdfast/client'
import { Fifo } from '@holdfast/primitives/internal'
import { receive, report } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const SESSIONS = 4
const LANES = 512
const KEPT = 5_000

const open = async () => connect(process.argv[2], { token: CLIENT_TOKEN })
const clusters = await Promise.all(Array.from({ length: SESSIONS }, open))
const locks = new Fifo<Lock>()
let asked = 0
report('ready')
await receive()
for (const cluster of clusters) {
  const space = cluster.lockspace('flood')
  const flood = async (): Promise<void> => {
    for (;;) {
      asked += 1
      locks.push(await space.acquire(`name/${asked}`, { useValue: true }))
      if (locks.length > KEPT) locks.take()?.release()
    }
  }
  for (let lane = 0; lane < LANES; lane += 1) void flood()
}
await receive()
report(asked)
