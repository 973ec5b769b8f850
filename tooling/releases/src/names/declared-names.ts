/** Reads the commands, flags, settings and variables of a built checkout. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { importFrom } from '../checkout/checkout.ts'
import { type Names, NEEDED } from './names.ts'

/** What this file reads of a command of commander. */
interface Command {
  name(): string
  aliases(): readonly string[]
  createHelp(): { visibleCommands(command: Command): readonly Command[] }
  readonly registeredArguments: readonly { readonly required: boolean }[]
  readonly options: readonly {
    readonly long?: string
    readonly short?: string
    readonly required: boolean
    readonly mandatory: boolean
    readonly argChoices?: readonly string[]
  }[]
}

interface Settings {
  readonly settingFlags: readonly { readonly key: string; readonly flag: string }[]
  readConfiguration(sources: object): { readonly faults?: readonly string[] }
}

export async function declaredNames(root: string): Promise<Names> {
  const cli = await importFrom<{ createProgram(options: object): Promise<Command> }>(root, 'cli')
  const program = await cli.createProgram({ command: '', onExitCode: () => undefined })
  const { settingFlags, readConfiguration } = await importFrom<Settings>(root, 'node/settings')
  const errorsOf = (environment: object): readonly string[] =>
    readConfiguration({ flags: {}, environment }).faults ?? []
  const ofSettings = settingFlags
    .map(({ flag }) => `HOLDFAST_${flag.slice(2).replaceAll('-', '_').toUpperCase()}`)
    .filter((name) => !errorsOf({ [name]: '1' }).some((error) => error.includes('unknown')))
  return {
    ...namesOf(program, 'holdfast'),
    settings: settingFlags.map(({ key }) => key),
    [`${NEEDED}the settings`]: errorsOf({}).map((error) => error.replace(/\W.*/s, '')),
    variables: [...ofSettings, ...matchesInCode(root, /\bHOLDFAST_[A-Z_]*[A-Z]/g)],
  }
}

/** `--flag=` takes a value, and `--flag=word` takes that word. `#1` is the first argument. */
function namesOf(command: Command, path: string): Names {
  const flags = command.options.flatMap(({ long, short, required, argChoices = [] }) =>
    [long, short]
      .filter((name) => name !== undefined)
      .flatMap((name) =>
        required ? ['', ...argChoices].map((word) => `${name}=${word}`) : [name],
      ),
  )
  const positionals = command.registeredArguments.map(({ required }, at) => ({ required, at }))
  const below = command.createHelp().visibleCommands(command)
  const own = {
    [`words of ${path}`]: [
      ...below.flatMap((one) => [one.name(), ...one.aliases()]),
      ...flags,
      ...positionals.map(({ at }) => `#${at + 1}`),
    ],
    [NEEDED + path]: [
      ...command.options.filter(({ mandatory }) => mandatory).map(({ long }) => `${long}`),
      ...positionals.filter(({ required }) => required).map(({ at }) => `#${at + 1}`),
    ],
  }
  const ofSubcommands = below.flatMap((one) =>
    [one.name(), ...one.aliases()].map((name) => namesOf(one, `${path} ${name}`)),
  )
  return Object.assign(own, ...ofSubcommands)
}

/** The matches of `pattern` in the built code, outside comments. */
export function matchesInCode(root: string, pattern: RegExp): readonly string[] {
  const words = globSync('{packages,apps}/*/dist/**/*.js', { cwd: root }).flatMap((file) => {
    const code = readFileSync(join(root, file), 'utf8').replaceAll(/^\s*(\/?\*|\/\/).*$/gm, '')
    return code.match(pattern) ?? []
  })
  return [...new Set(words)]
}
