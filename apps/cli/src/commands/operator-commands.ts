/** The commands for operators, which look at a cluster or change something in it. */
import type { Cluster } from '@holdfast/client'
import { type Command, Option } from 'commander'
import { readAccess } from '../access/access.ts'
import { type GlobalOptions, terminalFor, withAccess } from '../access/global-options.ts'
import { EXIT, exitCodeHelp } from '../io/exit-code.ts'
import type { Terminal } from '../io/terminal.ts'
import { TIMING_FIELDS } from '../io/timing-fields.ts'
import { wholeNumber } from '../io/whole-number.ts'
import type { WatchFlags } from './inspect/watch.ts'
import type { ReleaseFlags } from './revoke/release.ts'
import type { RevokeFlags } from './revoke/revoked-locks.ts'

type OnExitCode = (code: number) => void

/** Runs one command on an open cluster. Resolves with the exit code. */
type Run = (cluster: Cluster, terminal: Terminal) => Promise<number>
/** Opens the cluster that the flags name, and runs a command on it. */
type On = (flags: GlobalOptions, run: Run) => Promise<void>

interface SpaceFlags extends GlobalOptions {
  readonly space?: string
}

const spaceFlag = [
  '--space <name>',
  'the lockspace, if the name has none (default: default)',
] as const
const namesArgument = [
  '<names...>',
  'the lock as a table prints it, or its names from the root',
] as const
export const wideFlag = ['--wide', 'all columns and rows, however large the screen'] as const
const yesFlag = ['--yes', 'do not ask for a confirmation'] as const
const reasonFlag = ['--reason <text>', 'the reason, for the program and for the log'] as const

const timingHelp = `
The fields are sessionTimeoutMs, heartbeatMs, electionMs, batchMs,
installMs, retryMs, and these, which nodes report under another name:

${[...TIMING_FIELDS].map(([name, old]) => `- ${name} (reported as ${old})`).join('\n')}`

function onCluster(onExitCode: OnExitCode, discovery: GlobalOptions['discovery']): On {
  return async (flags, run) => {
    const { openAsAdmin } = await import('../access/open-cluster.ts')
    await using cluster = await openAsAdmin(await readAccess({ ...flags, discovery }, process.env))
    onExitCode(await run(cluster, terminalFor(flags)))
  }
}

export function addOperatorCommands(program: Command, onExitCode: OnExitCode): void {
  const on = onCluster(onExitCode, 'use')
  addViews(program, on)
  addConsole(program, on)
  addActions(program, onCluster(onExitCode, 'suggest'))
}

/** The cluster-wide commands: the member list and the admin commands. */
export function addClusterCommands(program: Command, onExitCode: OnExitCode): void {
  const view = onCluster(onExitCode, 'use')
  const change = onCluster(onExitCode, 'suggest')
  withAccess(program.command('members'))
    .description('show the members of the cluster')
    .action(async (flags: GlobalOptions) => {
      const { members } = await import('./inspect/members.ts')
      await view(flags, members)
    })
  withAccess(program.command('init'))
    .description('create a new cluster, once, on a running node with a peer token and no peers')
    .action(async (flags: GlobalOptions) => {
      const { init } = await import('./maintain/init.ts')
      await change(flags, init)
    })
  for (const order of adminCommands) addAdminCommand(program, order, change)
  withAccess(program.command('timing'))
    .description('show or change the timing of the whole cluster')
    .argument('[words...]', 'default, fast or wan, or single values, as in sessionTimeoutMs=10000')
    .addHelpText('after', timingHelp)
    .action(async (words: readonly string[], flags: GlobalOptions) => {
      const { timing } = await import('./maintain/timing.ts')
      const on = words.length === 0 ? view : change
      await on(flags, (cluster, terminal) => timing(cluster, words, terminal))
    })
}

function addViews(program: Command, on: On): void {
  withAccess(program.command('status'))
    .description(
      'tell whether all is well; if not, the reason and some advice (exit 69 while nothing is granted)',
    )
    .action(async (flags: GlobalOptions) => {
      const { status } = await import('./inspect/status.ts')
      await on(flags, status)
    })

  withAccess(program.command('sessions'))
    .description('show the connected programs, their nodes and the number of their locks')
    .option(...wideFlag)
    .action(async (flags: GlobalOptions) => {
      const { sessions } = await import('./inspect/sessions.ts')
      await on(flags, sessions)
    })

  withAccess(program.command('show'))
    .description('show one lock: its holders, its waiting requests and its value')
    .argument(...namesArgument)
    .option(...spaceFlag)
    .action(async (names: readonly string[], flags: SpaceFlags) => {
      const { show } = await import('./inspect/show.ts')
      await on(flags, (cluster, terminal) => show(cluster, { names, ...flags }, terminal))
    })

  withAccess(program.command('why'))
    .description('explain why a lock cannot be granted: follow the waits to the last program')
    .argument(...namesArgument)
    .option(...spaceFlag)
    .action(async (names: readonly string[], flags: SpaceFlags) => {
      const { why } = await import('./inspect/why.ts')
      await on(flags, (cluster, terminal) => why(cluster, { names, ...flags }, terminal))
    })

  withAccess(program.command('watch'))
    .description('show members, sessions and the longest waits, again and again')
    .option('--interval <time>', 'the pause between two updates, at least 100ms: 2 or 2s, 3m', '2s')
    .addOption(new Option('--once', 'show it once').conflicts('interval'))
    .option(...wideFlag)
    .action(async (flags: GlobalOptions & WatchFlags) => {
      const { watch } = await import('./inspect/watch.ts')
      await on(flags, (cluster, terminal) => watch(cluster, flags, terminal))
    })
}

function addConsole(program: Command, on: On): void {
  withAccess(program.command('console'))
    .description('serve a page on this machine that shows members, waits, locks and sessions')
    .option('--port <port>', '0 for a free one (default: 7600, or a free one)')
    .action(async (flags: GlobalOptions & { readonly port?: string }) => {
      const port =
        flags.port === undefined ? undefined : wholeNumber('--port', flags.port, 0, 65_535)
      const { serveConsole } = await import('./inspect/console.ts')
      await on(flags, (cluster, terminal) => serveConsole(cluster, port, terminal))
    })
}

/** A cluster-wide admin command: `holdfast NAME ARG` passes `NAME ARG` to `cluster.order`. */
interface AdminCommand {
  readonly name: string
  readonly about: string
  readonly words: readonly [name: string, about: string]
  /** The message to print once the nodes have agreed. */
  readonly done: (words: string) => string
}

const adminCommands: readonly AdminCommand[] = [
  {
    name: 'remove',
    about: 'take the vote of a node that will not come back',
    words: ['<node>', 'its name, as `members` shows it'],
    done: (node) => `${node} has no vote any more`,
  },
  {
    name: 'resume',
    about: 'let a drained node grant new locks again; a restart does the same',
    words: ['<node>', 'its name, as `members` shows it'],
    done: (node) => `${node} grants new locks again`,
  },
  {
    name: 'voters',
    about: 'change how many nodes vote at most; the others stand by',
    words: ['<count>', '1 to 32, best an odd number'],
    done: (count) => `at most ${count} nodes vote`,
  },
  {
    name: 'tie-breaker',
    about: 'change which node wins an even split of the votes',
    words: ['<node>', 'its name, or none'],
    done: (node) => `ties go to ${node === 'none' ? 'nobody' : node}`,
  },
]

function addAdminCommand(
  program: Command,
  { name, about, words, done }: AdminCommand,
  on: On,
): void {
  withAccess(program.command(name))
    .description(about)
    .argument(...words)
    .action(async (text: string, flags: GlobalOptions) => {
      const order = `${name} ${text}`
      const { runAdminCommand } = await import('./maintain/admin-command.ts')
      await on(flags, async (cluster, terminal) => {
        await runAdminCommand(cluster, order, terminal)
        terminal.tell(done(text), { order })
        return EXIT.ok
      })
    })
}

function addActions(program: Command, on: On): void {
  withAccess(program.command('end-session'))
    .description('take all locks of a program that hangs, and notify it')
    .argument('<session>', 'as `holdfast sessions` names it: 3f9a61c2, or n1/3')
    .option(...reasonFlag)
    .option(...yesFlag)
    .addHelpText('after', exitCodeHelp)
    .action(async (session: string, flags: GlobalOptions & RevokeFlags) => {
      const { endSession } = await import('./revoke/end-session.ts')
      await on(flags, (cluster, terminal) => endSession(cluster, { ...flags, session }, terminal))
    })

  withAccess(program.command('release'))
    .description('take one lock from its holders, or let a job run again')
    .argument(...namesArgument)
    .option(...spaceFlag)
    .option('--force', 'required, because a program may still use the lock')
    .option(...reasonFlag)
    .option(...yesFlag)
    .addHelpText('after', exitCodeHelp)
    .action(async (names: readonly string[], flags: SpaceFlags & ReleaseFlags) => {
      const { release } = await import('./revoke/release.ts')
      await on(flags, (cluster, terminal) => release(cluster, { ...flags, names }, terminal))
    })

  withAccess(program.command('drain'))
    .description('before a planned restart: keep new locks from a node, and wait until it has none')
    .argument('<node>', 'its name, as `members` shows it')
    .action(async (node: string, flags: GlobalOptions) => {
      const { drain } = await import('./maintain/drain.ts')
      await on(flags, (cluster, terminal) => drain(cluster, node, terminal))
    })
}
