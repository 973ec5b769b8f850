import { accessFileAt, type ListedUser, type NewToken } from '@holdfast/node/daemon'
import { defined } from '@holdfast/primitives'
import { visible } from '@holdfast/session'
import { usageError } from '../io/exit-code.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { wholeNumber } from '../io/whole-number.ts'

export interface FileRequest {
  readonly path: string
  readonly terminal: Terminal
}

export interface UserFlags {
  readonly lock?: readonly string[]
  readonly read?: readonly string[]
  readonly admin?: boolean
  readonly sessions?: string
  readonly locks?: string
}

const QUOTA_MAX = 100_000_000

export async function addUser(request: FileRequest, name: string, flags: UserFlags): Promise<void> {
  const { lock, read, admin } = flags
  if ((lock ?? read ?? admin) === undefined) {
    throw usageError(`${name} would have no right: give --lock, --read or --admin`)
  }
  const count = (key: 'sessions' | 'locks'): number | undefined => {
    const typed = flags[key]
    return typed === undefined ? undefined : wholeNumber(`--${key}`, typed, 1, QUOTA_MAX)
  }
  const [sessions, locks] = [count('sessions'), count('locks')]
  const quota = (sessions ?? locks) === undefined ? undefined : { sessions, locks }
  const user = { name, lock: namesIn(lock), read: namesIn(read), admin, quota }
  printToken(request, name, await accessFileAt(request.path).addUser(user).catch(asUsageError))
}

/** People also write a list with commas. */
function namesIn(typed: readonly string[] | undefined): readonly string[] | undefined {
  return typed?.flatMap((list) => list.split(',').map((name) => name.trim())).filter(Boolean)
}

export async function addToken(request: FileRequest, name: string): Promise<void> {
  printToken(request, name, await accessFileAt(request.path).addToken(name).catch(asUsageError))
}

/** Standard output has only the token, so that a script can put it into a file. */
function printToken({ path, terminal }: FileRequest, user: string, made: NewToken): void {
  terminal.print(terminal.json ? toJson({ user, ...made }) : made.token)
  if (!terminal.json)
    terminal.tell(`${user} has the new token ${made.tokenId}. Copy ${path} to each node.`)
}

export async function users({ path, terminal }: FileRequest): Promise<void> {
  const found = await accessFileAt(path).users().catch(asUsageError)
  const lines = found.flatMap((user) => [terminal.paint.bold(user.name), ...linesOf(user)])
  terminal.print(terminal.json ? toJson({ users: found }) : lines.join('\n') || 'no users')
}

function linesOf({ tokenIds, admin, lock = [], read = [], quota = {} }: ListedUser): string[] {
  const limits = Object.entries(defined(quota)).map(([what, most]) => `${most} ${what}`)
  const lists = { tokens: tokenIds, admin: admin ? ['yes'] : [], lock, read, quota: limits }
  return Object.entries(lists)
    .filter(([, items]) => items.length > 0)
    .map(([key, items]) => `  ${key.padEnd(7)}${visible(items.join(', '))}`)
}

function asUsageError(cause: Error): never {
  throw cause.name === 'NodeError' ? usageError(cause.message, { cause }) : cause
}
