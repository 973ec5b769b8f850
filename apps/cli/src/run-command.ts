/** The flags of `holdfast run`. */
import type { Command } from 'commander'
import { readAccess } from './access.ts'
import type { RunFlags } from './commands/run-options.ts'
import { exitCodeHelp, usageError } from './exit-code.ts'
import { type GlobalOptions, terminalFor, withAccess } from './global-options.ts'

export function addRun(program: Command, onExitCode: (code: number) => void): void {
  const noteWait = assertOneOf('-w', '-n')
  const command = withAccess(program.command('run'))
    .description('hold a lock while a command runs')
    .usage('[options] <name> <command> [arguments...]')
    .argument('<name>', 'the name of the lock')
    .argument('[words...]', 'the command, without a shell; flags after its name belong to it')
    // The first word that is no flag ends these flags. The flags between the two names are read below.
    .passThroughOptions()
    .option('-c, --command <line>', 'run this line with sh -c, in place of the command')
    .option('--space <name>', 'the lockspace', 'default')
    .option('-s, --shared', 'share the lock with other shared ones (mode PR)')
    .option('-x, --exclusive', 'share the lock with nobody (mode EX), which is the default')
    .option('-m, --mode <mode>', 'NL, CR, CW, PR, PW or EX (default EX)')
    .option('--range <from-to>', 'lock only this part of the name, as in 0-99 or 100-max')
    .option('--slots <count>', 'how many may run at a time; use the same number everywhere')
    .option(
      '--at-least <time>',
      'keep the lock for at least this time, so that a short job runs on one machine',
    )
    .option('-w, --wait <time>', 'how long to wait for the lock: 2 or 2s, 500ms, 3m, 1h30m, 30d')
    .option('-n, --no-wait', 'do not wait when another program has the lock')
    .option('--timeout <time>', 'the same as -w')
    .option('--nonblock', 'the same as -n')
    .on('option:timeout', () => noteWait('-w'))
    .on('option:nonblock', () => noteWait('-n'))
    .on('option:wait', () => noteWait('-w'))
    .on('option:no-wait', () => noteWait('-n'))
    .option('-E, --conflict-exit-code <code>', 'the exit code after -n and -w (default 75)')
    .option('--grace <time>', 'the time between SIGTERM and SIGKILL when the lock is lost', '2s')
    .option(
      '-o, --leave-running',
      'unlock when the command ends, even if it left processes running',
    )
    .option('-v, --verbose', 'print a line when the lock is granted and unlocked')
    .addHelpText('after', exitCodeHelp)
  command.action(async (name: string, words: readonly string[]) => {
    const toRun = readRest(command, words)
    const flags = command.opts<GlobalOptions & RunFlags>()
    const access = await readAccess(flags, process.env)
    const terminal = terminalFor(flags)
    const { run } = await import('./commands/run.ts')
    onExitCode(await run({ name, command: toRun, flags, access, terminal }))
  })
}

/** Reads the flags between the name of the lock and the command. Returns the command. */
function readRest(command: Command, words: readonly string[]): readonly string[] {
  const { operands, unknown } = command.parseOptions([...words])
  const [flag] = unknown
  if (flag !== undefined) {
    // The value of a mistyped flag may be a secret.
    throw usageError(`unknown option '${flag.split('=')[0]}'`)
  }
  const { command: line } = command.opts<{ readonly command?: string }>()
  if (line !== undefined) {
    if (operands.length === 0) return ['sh', '-c', line]
    throw usageError("-c takes the whole line as one word: write holdfast run NAME -c 'LINE'")
  }
  if (operands.length > 0) return operands
  throw usageError('no command was given: write holdfast run NAME COMMAND')
}

/**
 * Commander keeps `--wait` and `--no-wait` under one name, so the second one would silently replace the first.
 */
function assertOneOf(...flags: readonly string[]): (flag: string) => void {
  const seen = new Set<string>()
  return (flag) => {
    seen.add(flag)
    if (seen.size < flags.length) return
    throw usageError(`${flags.join(' and ')} do not go together: give one of them`)
  }
}
