/** The flags of `holdfast run`. */
import type { Command } from 'commander'
import { readAccess } from '../../../access/access.ts'
import { type GlobalOptions, terminalFor, withAccess } from '../../../access/global-options.ts'
import { exitCodeHelp, usageError } from '../../../io/exit-code.ts'
import { FlockCommand } from './flock-flags.ts'
import type { RunFlags } from './options.ts'

export function addRun(program: Command, onExitCode: (code: number) => void): void {
  const command = new FlockCommand('run').copyInheritedSettings(program)
  program.addCommand(command)
  withAccess(command)
    .description('hold a lock while a command runs')
    .usage('[options] <name> <command> [arguments...]')
    .argument('<name>', 'the name of the lock')
    .argument('[words...]', 'the command, without a shell; flags after its name belong to it')
    // Option parsing stops at the first positional argument. Flags between the lock name and the command are
    // parsed below.
    .passThroughOptions()
    .option('-c, --command <line>', 'run this line with sh -c, in place of the command')
    .option(
      '--file',
      'the name is a path: lock its real path, and create a missing file; to meet the locks of fileLocks, give --fcntl',
    )
    .option('--fcntl', 'the name is a path: lock that file as fileLocks does, by its fileIdentity')
    .option('--start <offset>', 'the first byte to lock (default 0); implies --fcntl')
    .option('--length <bytes>', 'how many bytes to lock (default: to the end); implies --fcntl')
    .option('--space <name>', 'the lockspace (default: "default"; with --fcntl: "files")')
    .option(
      '--name <holder>',
      "the holder's name in locks, why and the console (default: that of the command)",
    )
    .option('-s, --shared', 'share the lock with other shared ones (mode PR)')
    .option('-x, --exclusive', 'share the lock with nobody (mode EX), which is the default')
    .option('-m, --mode <mode>', 'NL, CR, CW, PR, PW or EX (default EX)')
    .option('--range <from-to>', 'lock only this part of the name, as in 0-99 or 100-max')
    .option('--slots <count>', 'how many may run at a time; use the same number everywhere')
    .option(
      '--every <time>',
      'run the command once in each period of this length, on whichever machine is first',
    )
    .option('--tick <name>', 'the same, for a planned time, or the name of a rare run: 2027-01')
    .option('--at-least <time>', 'the same, but no sooner than this time after the last run')
    .option('-w, --wait <time>', 'how long to wait for the lock: 2 or 2s, 500ms, 3m, 1h30m, 30d')
    .option('-n, --nonblock', 'do not wait when another program has the lock')
    .option('--timeout <time>', 'the same as -w')
    .option('--no-wait', 'the same as -n')
    // Of `-s` and `-x` the last one counts.
    .on('option:shared', () => command.setOptionValue('exclusive', false))
    .on('option:exclusive', () => command.setOptionValue('shared', false))
    .option('-E, --conflict-exit-code <code>', 'the exit code after -n and -w (default 75)')
    .option(
      '--grace <time>',
      'the time between SIGTERM and SIGKILL, taken out of the lease (default: 0; at a revocation, the rest of the lease)',
    )
    .option('--session-timeout <time>', "lower the cluster's session timeout")
    .option(
      '-o, --leave-running',
      'unlock when the command ends, even if it left processes running',
    )
    .option('-v, --verbose', 'print a line when the lock is granted and unlocked')
    .addHelpText('after', exitCodeHelp)
  command.action(async (name: string, words: readonly string[]) => {
    const toRun = readRest(command, name, words)
    const flags = command.opts<GlobalOptions & RunFlags>()
    const access = await readAccess(flags, process.env)
    const terminal = terminalFor(flags)
    const { run } = await import('./run.ts')
    onExitCode(await run({ name, command: toRun, flags, access, terminal }))
  })
}

/** Reads the flags between the name of the lock and the command. Returns the command. */
function readRest(command: Command, name: string, words: readonly string[]): readonly string[] {
  const { operands, unknown } = command.parseOptions([...words])
  const [flag] = unknown
  if (flag !== undefined) throw usageError(`unknown option '${flag}'`)
  const { command: line } = command.opts<{ readonly command?: string }>()
  if (line !== undefined) {
    if (operands.length === 0) return ['sh', '-c', line]
    throw usageError("-c takes the whole line as one word: write holdfast run NAME -c 'LINE'")
  }
  if (operands.length > 0) return operands
  if (/^\d+$/.test(name)) {
    throw usageError(
      `the descriptor ${name} cannot keep a lock: put the lines into a script, and write holdfast run --file FILE SCRIPT`,
    )
  }
  throw usageError('no command was given: write holdfast run NAME COMMAND')
}
