import type { Readable, Writable } from 'node:stream'
import {
  isShape,
  knownOptions,
  option,
  optionFaults,
  optionNames,
} from '@holdfast/primitives/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import type { EndCause } from '../lines/types.ts'
import { SpaceCounts } from '../rules/space-counts.ts'
import { type AgentOptions, ServedProgram } from './served-program.ts'
import { StreamWire } from './stream-wire.ts'

/** Serves programs in other languages. Each has a session of its own. */
export interface Agent extends AsyncDisposable {
  /**
   * Serves one program, and resolves when its streams are closed. A socket is both streams, and needs `allowHalfOpen`.
   * The end of `input` frees the program's locks at once, so only the program may cause it.
   * Over TCP it proves nothing, and the locks stay until the program's deadline.
   */
  serve(input: Readable, output: Writable): Promise<void>
  /** Serves on until no program holds a lock, and then closes all connections. */
  close(options?: AgentCloseOptions): Promise<void>
}

/** Options of `Agent.close`. */
export interface AgentCloseOptions {
  /** Limits the wait. Then the programs are told that their locks are lost, and have until their deadline. Default: no limit. */
  readonly drainMs?: number
  /** Is told for which programs and locks the agent waits, after 1 s and then every 30 s. Default: a process warning. */
  readonly onWait?: (message: string) => void
}

const PROGRAMS_MAX = 4_096
const FIRST_REPORT_MS = 1_000
const REPORT_EVERY_MS = 30_000
const REPORTED_MAX = 10
const STOPPED: EndCause = { reason: 'agent-stopped', detail: 'the agent was stopped' }
const FULL: EndCause = {
  reason: 'refused',
  detail: `the agent serves ${PROGRAMS_MAX} programs already`,
}

const OF_AGENT = optionNames(
  'addresses requireToken mayBlockMsMax cluster token tls transport clock sessionTimeoutMs',
)

const isCloseOptions = isShape<AgentCloseOptions>(
  {},
  { drainMs: option.millis, onWait: option.callback },
)

/** Creates an agent. It connects to a node when a program says hello. */
export function createAgent(options: AgentOptions): Agent {
  const plain = knownOptions(options, OF_AGENT, 'createAgent')
  if ((plain.sessionTimeoutMs ?? 0) > 10_000)
    throw new TypeError('sessionTimeoutMs must be at most 10,000, the most that a cluster can have')
  const counts = new SpaceCounts()
  const programs = new Map<ServedProgram, Promise<void>>()
  const holders = new Set<ServedProgram>()
  const closed = Promise.withResolvers<void>()
  let phase: 'serving' | 'draining' | 'closed' = 'serving'
  const stop = (): void => {
    phase = 'closed'
    for (const program of programs.keys()) program.stop(STOPPED)
    closed.resolve()
  }
  // Synchronous, so that no grant comes between the last unlock and the stop.
  const stopIfIdle = (): void => {
    if (phase === 'draining' && holders.size === 0) stop()
  }
  const close = async (given: AgentCloseOptions = {}): Promise<void> => {
    const faults = optionFaults(isCloseOptions, given, '`close`')
    if (faults.length > 0) throw new TypeError(faults.join('; '))
    const { drainMs = Infinity, onWait = process.emitWarning } = given
    if (phase === 'serving') phase = 'draining'
    stopIfIdle()
    const report = (): void => {
      stopReports = waitByTimer(REPORT_EVERY_MS, report)
      onWait(describeWait([...holders]))
    }
    let stopReports = waitByTimer(FIRST_REPORT_MS, report)
    const stopLimit = waitByTimer(drainMs, stop)
    await closed.promise
    stopReports()
    stopLimit()
    await Promise.all(programs.values())
  }
  const serve = async (input: Readable, output: Writable): Promise<void> => {
    const wire = new StreamWire(input, output)
    const program = new ServedProgram(wire, plain, counts)
    programs.set(program, wire.closed)
    program.onStep = (hasLocks) => {
      holders[hasLocks ? 'add' : 'delete'](program)
      stopIfIdle()
    }
    wire.serve(program)
    if (phase === 'closed') program.stop(STOPPED)
    else if (programs.size > PROGRAMS_MAX) program.stop(FULL)
    await wire.closed
    programs.delete(program)
  }
  return { serve, close, [Symbol.asyncDispose]: close }
}

function describeWait(holders: readonly ServedProgram[]): string {
  const lines = holders.slice(0, REPORTED_MAX).map((program) => program.describe())
  if (holders.length > REPORTED_MAX)
    lines.push(`and ${holders.length - REPORTED_MAX} more programs`)
  return ['The agent stops when no program holds a lock. It waits for:', ...lines].join('\n  ')
}
