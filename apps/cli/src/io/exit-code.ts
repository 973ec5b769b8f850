import { PlainError } from '@holdfast/primitives/internal'

/** The exit codes of the command. They follow sysexits.h where it has one. */
export const EXIT = {
  ok: 0,
  failed: 1,
  usage: 64,
  /** A script of the shell got another event than it expected. */
  unmet: 65,
  /** The file of `run --file` cannot be opened. */
  noFile: 66,
  /** No node could be reached, or the cluster cannot act. */
  unavailable: 69,
  /** A bug of this program. */
  internal: 70,
  /** The lock was refused because of a deadlock. */
  deadlock: 73,
  /** The lock could not be granted in time, or could not be taken from its program. */
  busy: 75,
  /** The lock was lost while the command ran. */
  lost: 76,
  /** The access token's user lacks permission. */
  forbidden: 77,
  /** The command could not be started. */
  notExecutable: 126,
  notFound: 127,
  /** The command was ended by a signal: this plus the signal's number. */
  signalled: 128,
  /** The command was ended by Ctrl-C. */
  interrupted: 130,
  /** The reader of the output has gone. */
  brokenPipe: 141,
} as const

/** The exit codes for the help. */
export const exitCodeHelp = `
Exit codes:
  0         done
  1         you did not confirm, so nothing was changed
            node: could not start or go on; its log says why
            demo: a check has failed
  64        a wrong call: nothing was changed
  65        shell: a script got another event than it expected
  66        run: the file of --file cannot be opened
  69        no node answers, or the cluster has no majority and grants nothing
            run: a quota is reached, or the lock was lost before the start
  70        a bug in holdfast, or a Node.js that is too old
  73        run: gave way in a deadlock
  75        run: somebody else has the lock (-E changes the number)
            release, end-session: the program still holds a lock
            declare-dead: a member shows a sign of life
  76        run: the lock was lost while the command ran
  77        the user of the token, or the role in the store, may not do that
  126, 127  run: the command cannot be started, or does not exist
  128 + n   ended by signal n
  run passes on the exit code of the command.`

/** Terminates the command with a message and an exit code. */
export class ExitError extends PlainError {
  override readonly name = 'ExitError'
  readonly exitCode: number

  /** A list gives several lines. */
  constructor(
    message: string | readonly string[],
    options: ErrorOptions & { readonly exitCode: number },
  ) {
    super(message, options)
    this.exitCode = options.exitCode
  }

  static is(value: unknown): value is ExitError {
    return value instanceof Error && value.name === 'ExitError' && 'exitCode' in value
  }
}

/** An error for invalid usage: nothing was changed. */
export function usageError(message: string | readonly string[], options?: ErrorOptions): ExitError {
  return new ExitError(message, { exitCode: EXIT.usage, ...options })
}
