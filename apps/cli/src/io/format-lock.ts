import type { LockReport } from '@holdfast/client'
import { writeName } from '@holdfast/lock-engine/internal/script'
import { visible, wordsOfProgram } from '@holdfast/session/internal'

/** A resource as command-line arguments: `a`, or `--space orders a b` for the resource b below a. */
export function typedName({ space, path = [], name }: LockReport['resource']): string {
  const flag = space === 'default' ? [] : ['--space', writeName(space)]
  return [...flag, ...[...path, name].map(writeName)].map(shellQuote).join(' ')
}

/** The command that revokes the resource's locks. */
export function releaseCommand(resource: LockReport['resource']): string {
  return commandOn('release', resource, ' --force')
}

/** A command for the resource. A name that looks like a flag must stand behind `--`. */
export function commandOn(command: string, resource: LockReport['resource'], flags = ''): string {
  const { space, path = [], name } = resource
  if (![...path, name].some((one) => one.startsWith('-')))
    return `holdfast ${command} ${typedName(resource)}${flags}`
  const names = typedName({ ...resource, space: 'default' })
  return `holdfast ${command}${flags} --space ${shellQuote(writeName(space))} -- ${names}`
}

/** Quotes a word for the shell if it needs that. */
function shellQuote(word: string): string {
  return /^[\w./:@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}

const LAST_UNIT = 2n ** 64n - 1n

/** The granted range and the wanted one, as `--range` takes them; empty for the whole resource. */
export function writeRanges({ range, wantedRange }: LockReport): string {
  const parts = [range, wantedRange].filter((part) => part !== undefined)
  return parts.map(({ start, end }) => `${start}-${end === LAST_UNIT ? 'max' : end}`).join('>')
}

export function writeLabel({ label = '' }: LockReport): string {
  return visible(label)
}

/** `PR`, or `PR>EX` during a conversion. */
export function writeModes({ granted, wanted }: LockReport): string {
  return [granted, wanted].filter((mode) => mode !== undefined).join('>')
}

/** `granted`, or `waiting 0` with the queue position. */
export function writeQueue({ queue, position }: LockReport): string {
  return position === undefined ? queue : `${queue} ${position}`
}

/** `billing-7 on host-3 (pid 412)`. Empty when the program is unknown. */
export function writeProgram({ program }: Pick<LockReport, 'program'>): string {
  return program === undefined ? '' : wordsOfProgram(program)
}

/** `billing-7@host-3` and `billing-7`, for a narrow column. */
export function writeBriefly({ program }: Pick<LockReport, 'program'>): readonly string[] {
  if (program === undefined) return []
  const { name, host } = program
  return (host === undefined ? [name] : [`${name}@${host}`, name]).map(visible)
}
