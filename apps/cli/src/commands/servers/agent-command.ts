/** The flags of `holdfast agent`. */
import { resolve } from 'node:path'
import { readPath } from '@holdfast/driver/internal'
import type { Command } from 'commander'
import { readAccess } from '../../access/access.ts'
import { type GlobalOptions, terminalFor, withAccess } from '../../access/global-options.ts'
import { parseDuration, readSessionTimeout } from '../../io/duration.ts'
import { usageError } from '../../io/exit-code.ts'

interface AgentFlags extends GlobalOptions {
  readonly socket?: string
  readonly socketMode?: string
  readonly requireToken?: boolean
  readonly grace?: string
  readonly mayBlockMax?: string
  readonly sessionTimeout?: string
}

function limitOf(flag: string, time: string | undefined): number {
  return time === undefined ? Infinity : parseDuration(flag, time)
}

export function addAgent(program: Command, onExitCode: (code: number) => void): void {
  withAccess(program.command('agent'))
    .description('serve programs in Python, Go, C and other languages')
    .option(
      '--socket <path>',
      'listen there; without it, serve one program on standard input and output',
    )
    .option('--socket-mode <mode>', 'who may connect, as for chmod (default: 600)')
    .option('--require-token', "give no program the agent's own rights")
    .option(
      '--grace <time>',
      'after SIGTERM, wait at most so long for held locks (default: no limit)',
    )
    .option('--may-block-max <time>', 'cap the time that a silent program may ask for')
    .option('--session-timeout <time>', "lower the cluster's session timeout")
    .action(async (flags: AgentFlags) => {
      const { socket: path, socketMode, grace, mayBlockMax, requireToken = false } = flags
      if (path?.trim() === '') throw usageError('--socket is empty: give a path, or leave it out')
      if (path === undefined && (socketMode ?? grace) !== undefined)
        throw usageError(`${grace === undefined ? '--socket-mode' : '--grace'} needs --socket`)
      const graceMs = limitOf('--grace', grace)
      const mayBlockMsMax = limitOf('--may-block-max', mayBlockMax)
      const rules = { requireToken, mayBlockMsMax, ...readSessionTimeout(flags.sessionTimeout) }
      const mode = socketMode ?? '600'
      const socket = path === undefined ? undefined : { path: resolve(readPath(path)), mode }
      const access = await readAccess(flags, process.env)
      const { runAgent } = await import('./agent.ts')
      const terminal = terminalFor(flags)
      onExitCode(await runAgent({ access, terminal, socket, graceMs, ...rules }))
    })
}
