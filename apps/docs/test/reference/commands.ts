/** Writes `reference/commands.md` from the commands that `holdfast --help` shows. */
import { createProgram } from '@holdfast/cli'
import { code, GENERATED, page, prose, splitDefault, table } from './markdown.ts'

type Command = ReturnType<typeof createProgram>
type Option = Command['options'][number]
type Argument = Command['registeredArguments'][number]

const INTRODUCTION = `# The commands

This page lists each command of \`holdfast\` with its arguments and flags, then [the variables](#variables) and [the exit codes](#exit-codes).
[The command's README](../../cli/README.md) leads to the explanations, and [the glossary](glossary.md) explains the terms.

After the install into a project, write \`npx holdfast\`. \`holdfast --version\` prints the release, and \`holdfast COMMAND --help\` the flags of a command.
An argument in \`<>\` is required, one in \`[]\` is optional, and \`...\` stands for several words.`

/** These variables have no help text, or only a flag's. A test compares them with those that the source names. */
const VARIABLES = `## Variables

All commands with [the common flags](#common-flags) read these variables, and so does \`connect()\` in a program. A flag wins over its variable.

| variable | default | meaning |
| --- | --- | --- |
| \`HOLDFAST_ADDRESS\` | \`localhost\` | the nodes to try, comma-separated |
| \`HOLDFAST_CLUSTER\` | \`holdfast\` | the name of the cluster |
| \`HOLDFAST_ACCESS_TOKEN\` | that of a local node of your account | the client token, or a user's access token |
| \`HOLDFAST_ACCESS_TOKEN_FILE\` | none | a file with that secret; it wins over \`HOLDFAST_ACCESS_TOKEN\` |
| \`HOLDFAST_CLIENT_TOKEN\`, \`HOLDFAST_CLIENT_TOKEN_FILE\` | none | apply when neither of those two is set; a node reads them too, so never put a user's token there |
| \`HOLDFAST_TLS_CA\` | none | the certificate file of a private CA |
| \`HOLDFAST_TRANSPORT\`, \`HOLDFAST_TRANSPORT_OPTIONS\` | none | the module of a [custom transport](../../../packages/transport/README.md#using-it), and its options as JSON |
| \`HOLDFAST_CLIENT_SETTINGS\` | \`/etc/holdfast/client.env\` | a file with the variables above; it applies only when you give no address, cluster or access token |

\`holdfast run\` gives these variables to its command:

| variable | meaning |
| --- | --- |
| \`HOLDFAST_LOCK\` | the name of the lock |
| \`HOLDFAST_TOKEN\` | the [fencing token](glossary.md#fencing-token), in the modes that write; it is no secret |
| \`HOLDFAST_RUN\` | a marker by which \`holdfast run\` finds the processes of the command; leave it as it is |

Programs in other languages find the socket of [a shared agent](../guides/agent.md#running-an-agent) in \`HOLDFAST_AGENT\`. A node has [variables of its own](settings.md).`

const COMMON = [
  '--address',
  '--cluster',
  '--token-file',
  '--transport',
  '--transport-options',
  '--json',
]
const isCommon = ({ long = '' }: Option): boolean => COMMON.includes(long)
const hasCommon = ({ options }: Command): boolean =>
  options.filter(isCommon).length === COMMON.length

export async function commandsPage(): Promise<string> {
  const program = await createProgram({ command: '', onExitCode: () => undefined })
  const shown = program.createHelp().visibleCommands(program)
  const commands = shown.filter((command) => command.name() !== 'help')
  const index = commands.map((command) => [
    `[${code(command.name())}](#holdfast-${command.name()})`,
    prose(command.description()),
  ])
  const exitCodes = afterHelp(program)
  return page([
    GENERATED,
    INTRODUCTION,
    table(['command', 'what it does'], index),
    '## Common flags',
    'All commands that talk to a cluster have these flags. [Their variables](#variables) have the defaults.',
    flagTable(commands.find(hasCommon)?.options.filter(isCommon) ?? []),
    ...commands.flatMap((command) => sectionOf(command, exitCodes)),
    VARIABLES,
    '## Exit codes',
    exitCodeTable(exitCodes),
  ])
}

function sectionOf(command: Command, exitCodes: string): readonly string[] {
  const name = `holdfast ${command.name()}`
  const isNode = command.name() === 'node'
  const own = command.options
    .filter((option) => !option.hidden && !(hasCommon(command) && isCommon(option)))
    .filter((option) => !isNode || option.long === '--config')
  const described = command.registeredArguments.filter(({ description }) => description !== '')
  const after = afterHelp(command)
  const [remarks = '', codes = ''] = after === exitCodes ? [] : after.split(/(?=^Exit codes:)/m)
  return [
    `## ${name}`,
    `${prose(command.description()).replace(/^./, (letter) => letter.toUpperCase())}.`,
    `\`\`\`text\n${name} ${command.usage()}\n\`\`\``,
    prose(remarks.trim()),
    table(['argument', 'meaning'], described.map(argumentRow)),
    flagTable(own),
    hasCommon(command) ? 'It also has [the common flags](#common-flags).' : '',
    isNode ? 'Each [setting of a node](settings.md) is a flag, too.' : '',
    exitCodeTable(codes),
  ]
}

function argumentRow(argument: Argument): readonly string[] {
  return [code(argument.name()), prose(argument.description)]
}

function flagTable(options: readonly Option[]): string {
  const rows = options.map(({ flags, description, defaultValue, argChoices, mandatory }) => {
    const { meaning, byDefault = defaultValue ?? '' } = splitDefault(description)
    const choices = argChoices === undefined ? '' : `: ${argChoices.map(code).join(', ')}`
    return [code(flags), mandatory ? 'required' : prose(byDefault), `${prose(meaning)}${choices}`]
  })
  return table(['flag', 'default', 'meaning'], rows)
}

/** The text that `--help` prints below the flags. */
function afterHelp(command: Command): string {
  let text = ''
  const writeOut = (part: string): void => {
    text += part
  }
  command.configureOutput({ writeOut }).outputHelp()
  return text.slice(command.helpInformation().length).trim()
}

/** In the help, a line has the code in its first 12 columns. A line without a code belongs to the one above it. */
function exitCodeTable(help: string): string {
  const rows: string[][] = []
  for (const line of help.split('\n').slice(1)) {
    const [, number, meaning = ''] = /^ {2}(?:(\d.{8}) )?(.*)$/.exec(line) ?? []
    const isFurther = line.startsWith(' '.repeat(12))
    const first = isFurther ? (rows.at(-1)?.[0] ?? '') : (number?.trim() ?? 'any')
    rows.push([first, prose(meaning.trim())])
  }
  return table(['exit code', 'meaning'], rows)
}
