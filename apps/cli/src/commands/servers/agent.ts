/** `holdfast agent`: serves programs in other languages, on a socket or on standard input and output. */
import { setFlagsFromString } from 'node:v8'
import { type Agent, createAgent } from '@holdfast/agent'
import type { Access } from '../../access/access.ts'
import { dialOptionsOf } from '../../access/open-cluster.ts'
import { EXIT } from '../../io/exit-code.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { after } from '../../io/timer.ts'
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
  await using agent = createAgent(options)
  if (socket === undefined) await serveParent(agent, terminal)
  else await serveSocket(agent, socket, graceMs, terminal)
  return EXIT.ok
}

async function serveParent(agent: Agent, terminal: Terminal): Promise<void> {
  const { stdin, stdout } = process
  if (stdin.isTTY)
    terminal.tell('The agent reads lines of JSON here. To serve a machine, give --socket PATH.')
  // `main.ts` has made a child agent ignore signals.
  await Promise.race([agent.serve(stdin, stdout), ...(stdin.isTTY ? [stopSignal()] : [])])
}

async function serveSocket(
  agent: Agent,
  options: SocketOptions,
  graceMs: number,
  terminal: Terminal,
): Promise<void> {
  const stopped = stopSignal()
  const programs = new Set<Promise<unknown>>()
  const server = await listenOnSocket(options, (socket) => {
    const served: Promise<unknown> = agent.serve(socket, socket).then(() => programs.delete(served))
    programs.add(served)
  })
  // A lack of descriptors must not cost the other programs their locks.
  server.on('error', ({ message }) => terminal.tell(`A program could not connect: ${message}`))
  const { path } = options
  terminal.print(terminal.json ? toJson({ socket: path }) : `The agent listens on ${path}`)
  await stopped
  if (graceMs > 0 && programs.size > 0) {
    terminal.tell('The agent waits for its programs to end. Another signal stops it now.')
    await drain(programs, graceMs)
  }
  server.close()
}

/** The socket stays open meanwhile, because a job in flight may still need its first lock. */
async function drain(programs: ReadonlySet<Promise<unknown>>, graceMs: number): Promise<void> {
  const late = Promise.withResolvers<void>()
  const stopTimer = after(graceMs, late.resolve)
  const allGone = async (): Promise<void> => {
    for (const served of programs) await served
  }
  await Promise.race([allGone(), late.promise, stopSignal()])
  stopTimer()
}

function stopSignal(): Promise<unknown> {
  return new Promise((resolve) => process.once('SIGINT', resolve).once('SIGTERM', resolve))
}
