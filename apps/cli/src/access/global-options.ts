/** The flags of all commands that use a cluster. */
import { readWord } from '@holdfast/primitives/internal'
import type { Command, Option } from 'commander'
import { createTerminal, type Terminal } from '../io/terminal.ts'
import type { AccessOptions } from './access.ts'

export interface GlobalOptions extends AccessOptions {
  /** Only commands with tables have this flag. */
  readonly wide?: boolean
}

export function withTransportFlags(command: Command): Command {
  return command
    .option('--transport <module>', 'a custom transport (HOLDFAST_TRANSPORT)')
    .option('--transport-options <json>', 'its options (HOLDFAST_TRANSPORT_OPTIONS)')
}

export function withAccess(command: Command): Command {
  command
    .option(
      '--address <list>',
      'nodes to try, in order: localhost:7400 or wss://n1 (HOLDFAST_ADDRESS)',
    )
    .option(
      '--store <url>',
      'find the nodes in this store; needs the right to write (HOLDFAST_STORE)',
    )
    .option('--cluster <name>', 'the name of the cluster (HOLDFAST_CLUSTER)')
    .option('--token-file <file>', 'a file with the access token (HOLDFAST_ACCESS_TOKEN_FILE)')
  return withTransportFlags(command).option('--json', 'for programs: JSON on both streams')
}

/** Lets a flag with choices take them in any letter case. */
export function inAnyCase(option: Option): Option {
  const { parseArg } = option
  return option.argParser((text, before) => parseArg?.(readWord(text), before))
}

export function terminalFor({ json = false, wide = false }: GlobalOptions): Terminal {
  const { stdout, stderr, env } = process
  return createTerminal({ json, wide, stdout, stderr, environment: env })
}
