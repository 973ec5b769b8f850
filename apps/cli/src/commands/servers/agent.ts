/** `holdfast agent`: serves programs in other languages, on a socket or on standard input and output. */

import { setFlagsFromString } from 'node:v8'
import { type Agent, createAgent } from '@holdfast/agent'
import { watchStopSignals } from '@holdfast/node/internal/stop-signals'
import { visible } from '@holdfast/primitives/internal'
import type { Access } from '../../access/access.ts'
import { dialOptionsOf } from '../../access/open-cluster.ts'
import { EXIT } from '../../io/exit-code.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { listenOnSocket, type SocketOptions } from './agent-socket.ts'

export interface AgentSetup {
  readonly access: Access
  readonly terminal: Terminal
  /** Without one, the agent serves its parent. */
  readonly socket: SocketOptions | undefined
  readonly graceMs: number
  readonly requireToken: boolean
  readonly mayBlockMsMax: number
  readonly sessionTimeoutMs?: number
}

export async function runAgent(setup: AgentSetup): Promise<number> {
  const { access, terminal, socket, graceMs, ...rules } = setup
  // The agent's objects are short-lived, so a larger young generation would only cost memory.
  setFlagsFromString('--semi-space-growth-factor=1')
  const options = { ...dialOptionsOf(access), addresses: access.addresses, ...rules }
  const agent = createAgent(options)
  const stop = async (): Promise<void> => {
    const { first, second } = watchStopSignals()
    // The nodes keep the locks until their leases expire.
    void second.then(() => process.exit(EXIT.interrupted))
    await first
    const onWait = (message: string): void => terminal.tell([message, 'Ctrl-C ends it now.'])
    await agent.close({ drainMs: graceMs, onWait })
  }
  if (socket === undefined) await serveParent(agent, stop, terminal)
  else await serveSocket(agent, socket, stop(), terminal)
  return EXIT.ok
}

async function serveParent(
  agent: Agent,
  stop: () => Promise<void>,
  terminal: Terminal,
): Promise<void> {
  const { stdin, stdout } = process
  // Otherwise `main.ts` has made the agent ignore signals, and it ends with its parent.
  if (stdin.isTTY) {
    terminal.tell('The agent reads lines of JSON here. To serve a machine, give --socket PATH.')
    void stop()
  }
  await agent.serve(stdin, stdout)
}

async function serveSocket(
  agent: Agent,
  options: SocketOptions,
  stopped: Promise<void>,
  terminal: Terminal,
): Promise<void> {
  const server = await listenOnSocket(options, (socket) => void agent.serve(socket, socket))
  // A lack of descriptors must not cost the other programs their locks.
  server.on('error', ({ message }) => terminal.tell(`A program could not connect: ${message}`))
  const { path } = options
  terminal.print(terminal.json ? toJson({ socket: path }) : `The agent listens on ${visible(path)}`)
  // The socket stays open meanwhile, because a holder may be waiting for a program that has yet to connect.
  await stopped
  server.close()
}
