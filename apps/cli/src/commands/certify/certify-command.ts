/** The flags of `holdfast certify`. */
import type { Command } from 'commander'
import { terminalFor } from '../../access/global-options.ts'
import { usageError } from '../../io/exit-code.ts'

interface CertifyFlags {
  readonly only?: string
  readonly list?: boolean
  readonly json?: boolean
}

const HELP = `
The command is a puppet: a small program that uses your client, and obeys
the orders in agent-protocol.md. The trials have a cluster of their own.

Exit codes:
  0         each trial has passed
  1         a trial has failed
  64        a wrong call
  75        the machine was too busy to decide a trial
  126, 127  the command cannot be started, or does not exist`

export function addCertify(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('certify')
    .description('judge a client of the agent, by killing and stopping real processes')
    .usage('[options] <command> [arguments...]')
    .argument('[command...]', 'the puppet, without a shell; flags after its name belong to it')
    .passThroughOptions()
    .option('--only <trials>', 'play only these trials, between commas')
    .option('--list', 'show the trials, and play none')
    .option('--json', 'for programs: JSON on both streams')
    .addHelpText('after', HELP)
    .action(async (command: readonly string[], { only, list, json = false }: CertifyFlags) => {
      if (list && command.length > 0)
        throw usageError('--list plays nothing: leave the command out')
      const { certify, listTrials } = await import('./certify.ts')
      const terminal = terminalFor({ json })
      onExitCode(list ? listTrials(only, terminal) : await certify(command, only, terminal))
    })
}
