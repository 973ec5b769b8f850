/** `holdfast agent`: serves programs in other languages, on a socket or on standard input and output. */
import { once } from 'node:events'
import { setFlagsFromString } from 'node:v8'
import { type Agent, createAgent } from '@holdfast/agent'
import type { Access } from '../access/access.ts'
import { dialOptionsOf } from '../access/open-cluster.ts'
import { EXIT } from '../io/exit-code.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { listenOnSocket, type SocketOptions } from './agent-socket.ts'

export interface AgentSetup {
  readonly access: Access
  readonly terminal: Terminal
  /** Without one, the agent serves its parent. */
  readonly socket: SocketOptions | undefined
  readonly requireToken: boolean
}

export async function runAgent(setup: AgentSetup): Promise<number> {
  const { access, terminal, socket, requireToken } = setup
  // The agent's objects are short-lived, so a larger young generation would only cost memory.
  setFlagsFromString('--semi-space-growth-factor=1')
  const options = { ...dialOptionsOf(access), addresses: access.addresses, requireToken }
  await using agent = createAgent(options)
  if (socket === undefined) await serveParent(agent, terminal)
  else await serveSocket(agent, socket, terminal)
  return EXIT.ok
}

async function serveParent(agent: Agent, terminal: Terminal): Promise<void> {
  const { stdin, stdout } = process
  if (stdin.isTTY)
    terminal.tell('The agent reads lines of JSON here. To serve a machine, give --socket PATH.')
  // Ctrl-C is meant for the program, which may need its locks while it cleans up.
  else process.on('SIGINT', () => undefined)
  await Promise.race([agent.serve(stdin, stdout), once(process, 'SIGTERM')])
}

async function serveSocket(
  agent: Agent,
  options: SocketOptions,
  terminal: Terminal,
): Promise<void> {
  const signals = ['SIGINT', 'SIGTERM'].map((name) => once(process, name))
  const server = await listenOnSocket(options, (socket) => void agent.serve(socket, socket))
  // A lack of descriptors must not cost the other programs their locks.
  server.on('error', ({ message }) => terminal.tell(`A program could not connect: ${message}`))
  const { path } = options
  terminal.print(terminal.json ? toJson({ socket: path }) : `The agent listens on ${path}`)
  await Promise.race(signals)
  server.close()
}
