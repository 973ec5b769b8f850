/** A machine with a node and a holder of each kind. It steps its wall clock, and prints who still has a lock. */
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'

let steppedMs = 0
const realTime = Date.now
Date.now = () => realTime() + steppedMs
// The packages keep the `Date.now` that they find.
const { createAgent } = await import('@holdfast/agent')
const { connect } = await import('@holdfast/client')
const { createNode } = await import('@holdfast/node')

const token = 'a-token-for-this-test-only'
// Long leases, because a busy machine adds its own stalls.
const timing = 'wan'
const node = await createNode({ name: 'n1', listen: { port: 0 }, clientToken: token, timing })
const clusters = [
  await node.connect(),
  await connect(node.address, { token }),
  await connect(node.address, { token, mayBlockMs: 60_000 }),
]
const locks = await Promise.all(clusters.map((one, at) => one.lockspace('s').acquire(`${at}`)))

const [toAgent, fromAgent] = [new PassThrough(), new PassThrough()]
void createAgent({ addresses: [node.address], token }).serve(toAgent, fromAgent)
const lines = createInterface(fromAgent)[Symbol.asyncIterator]()

/** False when the agent reports a loss before that answer. */
async function ask(line: { kind: string; [field: string]: unknown }, answer: string) {
  toAgent.write(`${JSON.stringify(line)}\n`)
  for (;;) {
    const { kind, sent } = JSON.parse((await lines.next()).value)
    if (kind === 'lost' || kind === 'closed') return false
    if (kind === answer && sent === line['sent']) return true
  }
}
await ask({ kind: 'hello', version: 1, mayBlockMs: 60_000 }, 'hello')
await ask({ kind: 'request', call: 1, lock: 1, name: 'a' }, 'completion')

for (const [sent, stepMs] of process.argv.slice(2).entries()) {
  steppedMs += Number(stepMs)
  const held = [...locks.map((lock) => lock.held), await ask({ kind: 'ping', sent }, 'pong')]
  process.stdout.write(`${stepMs}: ${held}\n`)
  await delay(200)
}
process.exit(0)
