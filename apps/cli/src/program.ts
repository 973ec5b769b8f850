/** Defines the `holdfast` command line and its subcommands, runs it, and maps errors to exit codes. */
import { readFileSync } from 'node:fs'
import { readPath } from '@holdfast/driver/internal'
import { visible } from '@holdfast/primitives/internal'
import { Command, CommanderError, Option } from 'commander'
import { readAccess } from './access/access.ts'
import { type GlobalOptions, inAnyCase, terminalFor, withAccess } from './access/global-options.ts'
import { ignoredVariables } from './access/ignored-variables.ts'
import { addCertify } from './commands/certify/certify-command.ts'
import { addDeclareDead } from './commands/maintain/declare-dead-command.ts'
import { addClusterCommands, addOperatorCommands, wideFlag } from './commands/operator-commands.ts'
import type { LocksFlags } from './commands/queries/locks-flags.ts'
import { addAgent } from './commands/servers/agent-command.ts'
import { addRun } from './commands/use/run/command.ts'
import { addUserCommands } from './commands/users/user-commands.ts'
import { addCompletion } from './completion.ts'
import { groupCommands, helpLayout } from './help.ts'
import { EXIT, ExitError, exitCodeHelp } from './io/exit-code.ts'
import { printExitError, warnOn } from './io/warning.ts'
import { wholeNumber } from './io/whole-number.ts'

/** The options of `createProgram`. */
export interface ProgramOptions {
  /** The path of this program's entry point, which is also used to spawn nodes. */
  readonly command: string
  /** Gets the exit code of the command when it has ended. */
  readonly onExitCode: (code: number) => void
  /** The name of the command that will run, such as `status`. With it, most commands start sooner. Default: not known. */
  readonly chosen?: string | undefined
}

/** The commands that need the flags of `holdfast node`. Those flags come with their schemas, which take long to load. */
const NEED_SETTINGS = ['node', 'help', 'complete']

/** The `holdfast` command. Each part is loaded when it is needed, because most commands need little. */
export async function createProgram(options: ProgramOptions): Promise<Command> {
  const { program, node } = buildProgram(options)
  if (options.chosen === undefined || NEED_SETTINGS.includes(options.chosen)) {
    addFlags(node, await import('@holdfast/node/internal/settings'))
  }
  return program
}

/** Runs the command that the arguments name, and reports any error. Resolves with the exit code. */
export async function runProgram(typed: readonly string[], command: string): Promise<number> {
  const argv = [...typed]
  // `--json` is a flag of each command, and people also write it before the command.
  if (argv[0] === '--json') argv.unshift(...argv.splice(1, 1))
  let exitCode: number = EXIT.ok
  const onExitCode = (code: number): void => {
    exitCode = code
  }
  const program = await createProgram({ chosen: argv[0], command, onExitCode })
  try {
    await program.parseAsync(argv, { from: 'user' })
    return exitCode
  } catch (error) {
    return reportError(error, wantsJson(program))
  }
}

/** All commands. `node` still lacks its flags. */
function buildProgram({ command, onExitCode }: ProgramOptions): {
  program: Command
  node: Command
} {
  const program = new Command('holdfast')
    .description('Locks shared by many processes on many machines')
    .version(readVersion(), '-V, --version', 'show the version')
    .enablePositionalOptions()
    .exitOverride()
    .configureHelp(helpLayout)
    .addHelpText('after', exitCodeHelp)
  // `runProgram` reports errors to programs as objects.
  program.configureOutput({
    outputError: (text, write) => {
      if (!wantsJson(program)) write(`${inLines(withoutValue(withMeant(text)))}\n`)
    },
  })
  addRun(program, onExitCode)
  addClusterCommands(program, onExitCode)
  addLocks(program, onExitCode)
  addOperatorCommands(program, onExitCode)
  addShell(program, onExitCode)
  addUp(program, command, onExitCode)
  const node = addNode(program, onExitCode)
  addAgent(program, onExitCode)
  addUserCommands(program)
  addDeclareDead(program, onExitCode)
  addForceNewCluster(program, onExitCode)
  addDemo(program, command, onExitCode)
  addCertify(program, onExitCode)
  addCompletion(program)
  groupCommands(program)
  return { program, node }
}

/** What other tools call our commands. The parser would suggest one that is merely spelt alike. */
const MEANT: ReadonlyMap<string, string> = new Map([
  ...['unlock', 'force-unlock', 'free', 'break'].map((word) => [word, 'release'] as const),
  ...['lock', 'acquire', 'exec'].map((word) => [word, 'run'] as const),
  ...['list', 'ls'].map((word) => [word, 'locks'] as const),
  ['kill', 'end-session'],
])

function withMeant(error: string): string {
  const [unknown, word = ''] = /^error: unknown command '(.*)'/.exec(error) ?? []
  return MEANT.has(word) ? `${unknown}\n(Did you mean ${MEANT.get(word)}?)` : error
}

/** The value of a mistyped flag may be a secret, and so may a URL without its flag. */
function withoutValue(message: string): string {
  return message.replace(/(unknown option '[^=]*)=.*'/s, "$1'").replace(/:\/\/\S*@/g, '://')
}

/** Escapes what was typed in an error of the parser, whose only further line is a suggestion. */
function inLines(error: string): string {
  return error
    .replace(/\n$/, '')
    .split(/\n(?=\(Did you mean [\w ,-]+\?\)$)/)
    .map(visible)
    .join('\n')
}

function readVersion(): string {
  const text = readFileSync(new URL('../package.json', import.meta.url), 'utf8')
  return (JSON.parse(text) as { readonly version: string }).version
}

type OnExitCode = ProgramOptions['onExitCode']

function addLocks(program: Command, onExitCode: OnExitCode): void {
  withAccess(program.command('locks'))
    .description('show the locks and their programs, with the longest waits first')
    .option('--space <name>', 'only this lockspace; with --resource: the lockspace of that name')
    .option(
      '--resource <names...>',
      'only this lock: as a table prints it, or its names from the root',
    )
    .option('--session <id>', 'only locks of this session, as in 3f9a61c2 or n1/3')
    .option('--lock <number>', 'with --session: only the lock with this number')
    .option('--node <name>', 'only locks of sessions of this node')
    .option('--all', 'all locks, which is the default')
    .option('--blockers', 'for each lock, the locks that block it and those that it blocks')
    .option(...wideFlag)
    .action(async (flags: GlobalOptions & LocksFlags) => {
      const access = await readAccess({ ...flags, discovery: 'use' }, process.env)
      const { locks } = await import('./commands/inspect/locks.ts')
      onExitCode(await locks({ access, terminal: terminalFor(flags), flags }))
    })
}

function addShell(program: Command, onExitCode: OnExitCode): void {
  withAccess(program.command('shell'))
    .description('make every call of a session by hand or by script, and see the answers')
    .argument('[file]', 'a script; without one, the shell reads standard input')
    .option('--space <name>', 'the lockspace of names that are given without one', 'default')
    .action(async (file: string | undefined, flags: GlobalOptions & { readonly space: string }) => {
      const { isInteractive, shell } = await import('./commands/use/shell.ts')
      const { space, json = false } = flags
      const discovery = isInteractive({ file, json }) ? 'use' : undefined
      const access = await readAccess({ ...flags, discovery }, process.env)
      onExitCode(await shell({ access, file, space, json }))
    })
}

interface UpFlags extends GlobalOptions {
  readonly nodes: string
  readonly port?: string
  readonly data: string
  readonly timing?: string
}

function addUp(program: Command, command: string, onExitCode: OnExitCode): void {
  program
    .command('up')
    .description('run a cluster for development on this machine')
    .option('--nodes <count>', 'how many nodes', '3')
    .option('--port <port>', 'the first port that is tried (default: as last time, or 7400)')
    .option('--data <folder>', 'the folder for the data of the nodes', '.holdfast')
    .option('--cluster <name>', 'the name of the cluster', 'holdfast')
    .addOption(
      inAnyCase(
        new Option('--timing <profile>', 'of a new cluster').choices(['default', 'fast', 'wan']),
      ),
    )
    .option('--json', 'for programs: JSON on both streams')
    .action(async ({ nodes, port, data, cluster = 'holdfast', timing, json = false }: UpFlags) => {
      const ignored = ignoredVariables(process.env, [])
      if (ignored !== undefined) warnOn(json)(ignored)
      assertNodesCanRun('up')
      const { up } = await import('./commands/use/up.ts')
      onExitCode(
        await up({
          nodes: wholeNumber('--nodes', nodes, 1, 9),
          port: port === undefined ? undefined : wholeNumber('--port', port, 1, 65_535),
          data: readPath(data),
          cluster,
          timing,
          command,
          terminal: terminalFor({ json }),
        }),
      )
    })
}

function assertNodesCanRun(command: string): void {
  if (process.platform !== 'win32') return
  const sentence = `${command} needs Linux or macOS for its nodes: run it in WSL`
  throw new ExitError(sentence, { exitCode: EXIT.unavailable })
}

function addNode(program: Command, onExitCode: OnExitCode): Command {
  return program
    .command('node')
    .description('run one node until it gets a signal (each flag has a variable HOLDFAST_...)')
    .option('--config <file>', 'a JSON file with the same settings (HOLDFAST_CONFIG)')
    .addOption(new Option('--end-with-stdin').hideHelp())
    .action(async (flags: Readonly<Record<string, string | boolean | undefined>>) => {
      const { node } = await import('./commands/servers/node.ts')
      onExitCode(await node(flags))
    })
}

function addFlags(
  command: Command,
  { settingFlags, removedFlags }: typeof import('@holdfast/node/internal/settings'),
): void {
  for (const { flag, about, isSwitch } of settingFlags)
    command.option(isSwitch ? flag : `${flag} <value>`, about)
  // The node refuses these, and names their successors.
  for (const flag of removedFlags) command.addOption(new Option(`${flag} [value]`).hideHelp())
}

function addForceNewCluster(program: Command, onExitCode: OnExitCode): void {
  program
    .command('force-new-cluster')
    .description('after the loss of most disks: bootstrap a new cluster from one stopped node')
    .requiredOption('--data-dir <folder>', 'the data folder of that node')
    .option('--yes', 'do not ask for a confirmation')
    .option('--json', 'for programs: JSON on both streams')
    .action(async ({ dataDir, yes = false, json = false }: ForceNewClusterFlags) => {
      const { forceNewCluster } = await import('./commands/maintain/force-new-cluster.ts')
      onExitCode(
        await forceNewCluster({ dataDir: readPath(dataDir), yes, terminal: terminalFor({ json }) }),
      )
    })
}

interface ForceNewClusterFlags {
  readonly dataDir: string
  readonly yes?: boolean
  readonly json?: boolean
}

function addDemo(program: Command, command: string, onExitCode: OnExitCode): void {
  program
    .command('demo')
    .description('show how three nodes survive a kill -9')
    .option('--once', 'play it once; exit 0 only if every check passed')
    .option('--port <port>', 'the first port that is tried', '7400')
    .action(async ({ once = false, port }: { readonly once?: boolean; readonly port: string }) => {
      assertNodesCanRun('demo')
      const first = wholeNumber('--port', port, 1, 65_535)
      const { story } = await import('./story/story.ts')
      onExitCode(await story({ once, port: first, command }))
    })
  program
    .command('story-worker <role> <name> <file> <addresses...>', { hidden: true })
    .action(async (role: string, name: string, file: string, addresses: string[]) => {
      const token = process.env['HOLDFAST_CLIENT_TOKEN'] ?? ''
      const part = role === 'reader' ? 'reader' : 'writer'
      const { runWorker } = await import('./story/worker.ts')
      await runWorker({ name, role: part, file, addresses, token })
    })
}

/** True when a command has `--json`, so that its errors are objects, too. */
function wantsJson({ commands, args }: Command): boolean {
  // An unknown command has no options that could be read.
  if (commands.every((command) => command.name() !== args[0])) return args.includes('--json')
  return commands.some((command) => command.opts<GlobalOptions>().json === true)
}

/** Prints an error. Returns the exit code. */
function reportError(error: unknown, json: boolean): number {
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return EXIT.ok
    // Without `--json`, the parser has written its error already.
    if (json)
      printExitError(
        withoutValue(withMeant(error.message)).replace(/^error: /, ''),
        EXIT.usage,
        json,
      )
    return EXIT.usage
  }
  const { message, exitCode } = asExitError(error)
  printExitError(message, exitCode, json)
  return exitCode
}

function asExitError(error: unknown): ExitError {
  if (ExitError.is(error)) return error
  if (!(error instanceof Error)) return new ExitError(String(error), { exitCode: EXIT.internal })
  const code = 'code' in error ? error.code : undefined
  if (code === 'forbidden') return new ExitError(error.message, { exitCode: EXIT.forbidden })
  if (code === 'connect-failed' || code === 'session-closed' || code === 'call-refused') {
    return new ExitError(error.message, { exitCode: EXIT.unavailable })
  }
  return new ExitError((error.stack ?? error.message).split('\n'), { exitCode: EXIT.internal })
}
