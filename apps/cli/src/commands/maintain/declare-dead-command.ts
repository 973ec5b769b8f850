/** The flags of `holdfast declare-dead`. */
import { readClientSettings } from '@holdfast/driver/internal'
import { readVariables } from '@holdfast/primitives/internal'
import type { Command } from 'commander'
import { variablesOf } from '../../access/access.ts'
import { type GlobalOptions, terminalFor, withTransportFlags } from '../../access/global-options.ts'
import { exitCodeHelp, usageError } from '../../io/exit-code.ts'
import { warnOn } from '../../io/warning.ts'

type Flags = GlobalOptions & { readonly yes?: boolean }

export function addDeclareDead(program: Command, onExitCode: (code: number) => void): void {
  withTransportFlags(program.command('declare-dead'))
    .description('end the wait for dead members of a cluster on a store')
    .argument('[nodes...]', 'as NAME or NAME/INCARNATION (default: all that the cluster waits for)')
    .option('--store <url>', 'the store; needs the right to write (HOLDFAST_STORE)')
    .option('--cluster <name>', 'the name of the cluster (HOLDFAST_CLUSTER)')
    .option('--yes', 'do not ask for a confirmation')
    .option('--json', 'for programs: JSON on both streams')
    .addHelpText('after', exitCodeHelp)
    .action(async (names: readonly string[], flags: Flags) => {
      const store = flags.store || readVariables(process.env)['HOLDFAST_STORE']
      if (store === undefined) throw usageError("give the URL of the cluster's store with --store")
      const given = { ...process.env, ...variablesOf(flags) }
      const { cluster, ca, transport } = await readClientSettings(given, {
        warn: warnOn(flags.json ?? false),
      }).catch((cause: Error) => Promise.reject(usageError(cause.message, { cause })))
      const { declareDead } = await import('./declare-dead.ts')
      const options = { store, cluster, ca, transport, names, yes: flags.yes ?? false }
      onExitCode(await declareDead(options, terminalFor(flags)))
    })
}
