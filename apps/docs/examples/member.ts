// The membership state machine in a real process: with a clock, WebSockets and a disk. `joinCluster` does all this
// in one call, also over a custom transport. This program uses the single packages:
//
//     npx -y pnpm@12 --dir /path/to/holdfast tarballs "$PWD/vendor"
//     npm install ./vendor/holdfast-*.tgz
//
// Start it once for each name:
//
//     export PEER_TOKEN=the-same-secret-for-all
//     node member.ts ann data/ann ann=7601 bob=7602 cid=7603
import { randomBytes } from 'node:crypto'
import { createFileStore, createPeerDirectory, createSystemClock, drive } from '@holdfast/driver'
import {
  createMembership,
  type MembershipInput,
  type MembershipOutput,
  ORDERED_PROMISE_MAX,
} from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import { createPacketCodec } from '@holdfast/transport'
import { webSocketTransport } from '@holdfast/transport-ws'

const { PEER_TOKEN = '', LISTEN_MS = ORDERED_PROMISE_MAX } = process.env
const [name = '', directory = '', ...list] = process.argv.slice(2)
const nodes = list.map((entry) => {
  const [node = '', port] = entry.split('=')
  return { node, port: Number(port), address: `ws://127.0.0.1:${port}` }
})
const own = nodes.find(({ node }) => node === name) ?? stop(`the list has no node "${name}"`)

const store = await createFileStore({ directory })
if (store.loaded.kind === 'torn') stop(store.loaded.reason)

const incarnation = randomBytes(8).toString('hex')
const machine = createMembership({
  cluster: 'greeters',
  self: { node: name, incarnation, address: own.address, votes: 1, data: `process ${process.pid}` },
  genesis: nodes.map(({ node }) => ({ node, votes: 1 })),
  seeds: nodes.filter((node) => node !== own),
  record: store.loaded.kind === 'ok' ? store.loaded.value : undefined,
  // A process with an empty folder first listens for 10 s, because its cluster may exist already.
  listenMs: Number(LISTEN_MS),
  random: createRandom(incarnation),
})

const clock = createSystemClock()
const transport = webSocketTransport({
  identity: { cluster: 'greeters', node: name, incarnation, role: 'peer' },
  listen: { host: '127.0.0.1', port: own.port },
  tokens: { peer: PEER_TOKEN },
})
const peers = createPeerDirectory({
  transport,
  clock,
  codec: createPacketCodec(),
  onUp: ({ node }) => driver.push({ kind: 'reached', node }),
  onPacket(peer, { datagrams }) {
    const from = { node: peer.node, incarnation: peer.incarnation }
    // The messages of this program are texts, and those of the machine are objects.
    for (const message of datagrams) {
      if (typeof message === 'string') say(`${from.node} says ${message}`)
      else driver.push({ kind: 'received', from, message })
    }
  },
})
const driver = drive<MembershipInput, MembershipOutput>({
  machine,
  clock,
  execute: (outputs) => outputs.forEach(carryOut),
  clockJumped: (lostMs) => ({ kind: 'clock-jumped', lostMs }),
})
transport.onChannel((channel) => peers.accept(channel))
await transport.listen()

function carryOut(output: MembershipOutput): void {
  if (output.kind === 'send') peers.send(output.to, { datagrams: [output.message] })
  if (output.kind === 'store') {
    const { record, write } = output
    store.write(record).then(
      () => driver.push({ kind: 'stored', write }),
      (error) => driver.push({ kind: 'store-failed', write, reason: String(error) }),
    )
  }
  if (output.kind === 'activated') greet()
  // This incarnation has ended. A supervisor such as systemd starts the next one.
  if (output.kind === 'evicted' || output.kind === 'halted') stop(output.reason)
}

/** Before work that only one member may do, a program also asks `machine.mayTakeOver(clock.now())`. */
function greet(): void {
  const members = machine.view?.members ?? []
  say(`a view is active: ${members.map(({ node, data }) => `${node} (${data})`).join(', ')}`)
  // A datagram may get lost. The link of `@holdfast/transport` repeats messages, and keeps their order.
  for (const member of members) {
    if (member.node !== name) peers.send(member, { datagrams: ['hello'] })
  }
}

function say(line: string): void {
  process.stdout.write(`${line}\n`)
}

function stop(reason: string): never {
  process.stderr.write(`${reason}\n`)
  process.exit(1)
}
