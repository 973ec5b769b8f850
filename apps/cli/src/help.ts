/** The layout of `holdfast --help`: commands by task, one line each. */
import { type Command, Help, type HelpConfiguration } from 'commander'

const OTHER = 'Other commands:'

/** Everyday tasks come first. A summary has at most 59 characters, so that its line fits 80 columns. */
const GROUPS = {
  'Use locks:': {
    run: 'hold a lock while a command runs',
    up: 'run a development cluster on this machine',
    shell: 'make lock calls interactively or from a script',
    demo: 'show how three nodes survive a kill -9',
  },
  'Inspect a cluster:': {
    status: 'check the health of the cluster',
    locks: 'list the locks, longest waits first',
    why: 'explain who blocks a lock',
    show: 'show the holders, waiters and value of one lock',
    sessions: 'list the connected programs',
    members: 'list the nodes',
    watch: 'monitor nodes, sessions and waits in the terminal',
    console: 'monitor them in a browser',
  },
  'Free stuck locks:': {
    release: 'revoke one lock from its holders',
    'end-session': 'revoke all locks of one program',
  },
  'Run servers:': {
    node: 'run one node',
    agent: 'serve programs in Python, Go, C and other languages',
  },
  'Maintain a cluster:': {
    init: 'create a new cluster on its first node',
    drain: 'keep new locks from a node before a planned restart',
    resume: 'let a drained node grant locks again',
    remove: 'remove a node from the voters for good',
    voters: 'set the maximum number of voters',
    'tie-breaker': 'set the node that wins an even split of the votes',
    timing: 'show or change the timeouts of the cluster',
    'declare-dead': 'end the wait for dead members of a cluster on a store',
    'force-new-cluster': 'recover from one node after most disks are lost',
  },
  'Manage access:': {
    users: 'check an access file, and list its users',
    'add-user': 'add a user, and print its token',
    'add-token': 'give a user another token',
    'remove-token': 'revoke a token',
  },
  [OTHER]: {
    certify: 'test a client of the agent for conformance',
    completion: 'print a completion script for bash, zsh or fish',
  },
}

/** Leaves out aliases, which are old names. Subcommands inherit it only if it is set before they are added. */
export const helpLayout: HelpConfiguration = {
  subcommandTerm: (command) => command.name(),
  commandUsage: (command) => new Help().commandUsage(command).replace(`|${command.alias()}`, ''),
}

/** Call this when all commands have been added. */
export function groupCommands(program: Command): void {
  const rows = Object.entries(GROUPS).flatMap(([heading, summaries]) =>
    Object.entries(summaries).map(([name, summary]) => ({ heading, name, summary })),
  )
  const indexOf = (command: Command): number =>
    rows.findIndex(({ name }) => name === command.name())
  // Commander takes the order of groups and commands from this array.
  const commands = program.commands as Command[]
  commands.sort((one, other) => indexOf(one) - indexOf(other))
  for (const command of commands) {
    const row = rows[indexOf(command)]
    if (row !== undefined) command.helpGroup(row.heading).summary(row.summary)
  }
  program
    .commandsGroup(OTHER)
    .helpCommand('help [command]', 'show the arguments and flags of a command')
}
