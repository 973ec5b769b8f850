/** Lets `holdfast run` accept every flag spelling that util-linux `flock` accepts. */
import { Command, type Option, type ParseOptionsResult } from 'commander'
import { usageError } from '../../../io/exit-code.ts'

/** Maps the flags of `flock` to ours. Any unambiguous prefix of a long flag is accepted. */
const FLOCK: ReadonlyMap<string, string> = new Map([
  ['-e', '--exclusive'],
  ['-F', '--no-fork'],
  ['-u', '--unlock'],
  ['-V', '--version'],
  ['--close', '--leave-running'],
  ['--nb', '--nonblock'],
  ['--nonblocking', '--nonblock'],
  ['--timeout', '--wait'],
  ...['--conflict-exit-code', '--exclusive', '--fcntl', '--help', '--length', '--no-fork']
    .concat('--shared', '--start', '--unlock', '--verbose', '--version', '--wait')
    .map((flag) => [flag, flag] as const),
])

/** Commander would keep `--no-wait` as a value of `--wait`, and `--timeout` beside it. */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['--no-wait', '--nonblock'],
  ['--timeout', '--wait'],
])

/** Features of `flock` that a distributed lock cannot offer, each with the alternative. */
const UNSUPPORTED: ReadonlyMap<string, string> = new Map([
  ['--no-fork', 'holdfast must stay beside the command to keep the lock: leave the flag out'],
  ['--unlock', 'a lock ends with its command: to take it earlier, write holdfast release NAME'],
])

/** A command that parses its flags one by one, normalising each to its canonical spelling. */
export class FlockCommand extends Command {
  override parseOptions(given: string[]): ParseOptionsResult {
    const args = [...given]
    while (/^-(?!-?$|\d*\.?\d+$)/.test(args[0] ?? '')) {
      const { unknown } = super.parseOptions(takeFlag(args, this.options))
      // `args` is empty until the lock name is parsed. After the name, no flag may exit with 0 instead of
      // running the command.
      if (unknown[0] === '--version' && this.args.length === 0) this.parent?.parseOptions(unknown)
      // Given the remaining arguments, Commander would take the child command's `-h` as its own, and exit
      // with 0.
      if (unknown.length > 0) return { operands: [], unknown }
    }
    return super.parseOptions(args)
  }
}

/**
 * Removes the first flag from `args` and returns it with its value. An unknown flag's value is dropped, as it
 * may be a secret.
 */
function takeFlag(args: string[], options: readonly Option[]): string[] {
  const word = args.shift() ?? ''
  const isLong = word.startsWith('--')
  const typed = isLong ? word.replace(/=.*/s, '') : word.slice(0, 2)
  const rest = word.slice(typed.length)
  const named = (flag: string): Option | undefined =>
    options.find(({ long, short }) => flag === long || flag === short)
  const flag = named(typed) === undefined ? expandFlag(typed) : (ALIASES.get(typed) ?? typed)
  const option = named(flag)
  if (option === undefined) return [flag]
  if (option.required) return [flag, ...(rest === '' ? args.splice(0, 1) : [rest.slice(+isLong)])]
  if (rest !== '' && isLong) throw usageError(`${typed} takes no value`)
  if (rest !== '') args.unshift(`-${rest}`)
  return [flag]
}

function expandFlag(typed: string): string {
  const begun = [...FLOCK].filter(([flag]) => flag.startsWith(typed))
  const [meant = typed, other] = new Set(begun.map(([, flag]) => flag))
  if (other !== undefined) {
    throw usageError(`${typed} may mean ${begun.map(([flag]) => flag).join(' or ')}: write it out`)
  }
  const reason = UNSUPPORTED.get(meant)
  if (reason !== undefined) throw usageError(`${typed} does not exist, because ${reason}`)
  return meant
}
