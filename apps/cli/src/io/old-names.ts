/** The old names of commands, flags and timing fields, by their standard names. They keep working. */
import { type Command, Option } from 'commander'
import { usageError } from './exit-code.ts'

const COMMANDS = new Map([
  ['force-new-cluster', 'found-anew'],
  ['demo', 'story'],
])

const FLAGS = new Map([
  ['reason', 'why'],
  ['interval', 'every'],
])

/** Nodes of all releases read and report only the old names. */
export const OLD_TIMING_FIELDS: ReadonlyMap<string, string> = new Map([
  ['leaseDurationMs', 'promiseMs'],
  ['failureTimeoutMs', 'suspectMs'],
  ['maxClockDrift', 'rho'],
  ['safetyMarginMs', 'guardMs'],
  ['metadataIntervalMs', 'notesMs'],
])

/** Lets a command accept its old name and its old flags. */
export function addOldNames(command: Command): void {
  const alias = COMMANDS.get(command.name())
  if (alias !== undefined) command.alias(alias)
  for (const [name, old] of FLAGS) {
    if (command.options.some((option) => option.name() === name)) addOldFlag(command, name, old)
  }
}

function addOldFlag(command: Command, name: string, old: string): void {
  command.addOption(new Option(`--${old} <value>`).hideHelp()).hook('preAction', () => {
    const value: unknown = command.getOptionValue(old)
    if (value === undefined) return
    if (command.getOptionValueSource(name) === 'cli' && command.getOptionValue(name) !== value)
      throw conflict(`--${name}`, `--${old}`)
    command.setOptionValue(name, value)
  })
}

/** Translates the arguments of `holdfast timing` for a node. */
export function withOldFields(words: readonly string[]): readonly string[] {
  const givenFor = (field: string): string | undefined =>
    words.findLast((word) => word.startsWith(`${field}=`))?.slice(field.length + 1)
  return words.flatMap((word) => {
    const [, name = '', value] = /^(\w+)=(.*)$/.exec(word) ?? []
    const old = OLD_TIMING_FIELDS.get(name)
    if (old === undefined) return word
    if (givenFor(old) === undefined) return `${old}=${value}`
    if (Number(givenFor(old)) !== Number(value)) throw conflict(name, old)
    return []
  })
}

/** Translates a message about a timing back, for the fields that `words` give by their standard names. */
export function withTypedFields(message: string, words: readonly string[]): string {
  const typed = words.map((word) => word.replace(/=.*/, ''))
  const names = new Map(typed.map((name) => [OLD_TIMING_FIELDS.get(name), name]))
  return message.replace(/\w+/g, (word) => names.get(word) ?? word)
}

function conflict(name: string, old: string): Error {
  return usageError(`${name} and its old name ${old} differ: give only one`)
}
