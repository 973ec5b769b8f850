import type { Readable, Writable } from 'node:stream'
import { optionNames, plainOptions } from '@holdfast/primitives/internal'
import type { EndCause } from '../lines/types.ts'
import { SpaceCounts } from '../rules/space-counts.ts'
import { type AgentOptions, ServedProgram } from './served-program.ts'
import { StreamWire } from './stream-wire.ts'

/** Serves programs in other languages. Each has a session of its own. */
export interface Agent extends AsyncDisposable {
  /**
   * Serves one program, and resolves when its streams are closed. A socket is both streams, and needs `allowHalfOpen`.
   * The end of `input` frees the program's locks at once, so only the program may cause it.
   */
  serve(input: Readable, output: Writable): Promise<void>
  /** Notifies each program that its locks are lost. Resolves once no program can still rely on them. */
  close(): Promise<void>
}

const PROGRAMS_MAX = 4_096
const STOPPED: EndCause = { reason: 'agent-stopped', detail: 'the agent was stopped' }
const FULL: EndCause = {
  reason: 'refused',
  detail: `the agent serves ${PROGRAMS_MAX} programs already`,
}

const OF_AGENT = optionNames(
  'addresses requireToken mayBlockMsMax cluster token tls clock sessionTimeoutMs',
)

/** Creates an agent. It connects to a node when a program says hello. */
export function createAgent(options: AgentOptions): Agent {
  const plain = plainOptions(options, OF_AGENT)
  const counts = new SpaceCounts()
  const programs = new Map<ServedProgram, Promise<void>>()
  let isClosed = false
  const close = async (): Promise<void> => {
    isClosed = true
    for (const program of programs.keys()) program.stop(STOPPED)
    await Promise.all(programs.values())
  }
  const serve = async (input: Readable, output: Writable): Promise<void> => {
    const wire = new StreamWire(input, output)
    const program = new ServedProgram(wire, plain, counts)
    programs.set(program, wire.closed)
    wire.serve(program)
    if (isClosed || programs.size > PROGRAMS_MAX) program.stop(isClosed ? STOPPED : FULL)
    await wire.closed
    programs.delete(program)
  }
  return { serve, close, [Symbol.asyncDispose]: close }
}
