import { readdir } from 'node:fs/promises'
import { accessFileAt, type ListedUser, type NewToken } from '@holdfast/node/internal/daemon'
import { defined, readPlain, readWord } from '@holdfast/primitives/internal'
import { visible } from '@holdfast/session/internal'
import { usageError } from '../../io/exit-code.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { wholeNumber } from '../../io/whole-number.ts'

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
  const lists = { lock: await namesIn('--lock', lock), read: await namesIn('--read', read) }
  const user = { name, ...lists, admin, quota }
  printToken(request, name, await accessFileAt(request.path).addUser(user).catch(asUsageError))
}

/** People also write a list with commas, and the shell of Windows leaves single quotes in place. */
async function namesIn(
  flag: string,
  typed: readonly string[] | undefined,
): Promise<readonly string[] | undefined> {
  if (typed === undefined) return undefined
  const lists = typed.map((list) => readPlain(list).split(',').map(readPlain).filter(Boolean))
  if (lists.some((names) => names.length === 0)) {
    throw usageError(`${flag} has an empty value: name a lockspace, or give '*' for all`)
  }
  if (await isEachFile(typed)) {
    throw usageError(`${flag} names the files of this folder: write the star in quotes, as '*'`)
  }
  return lists.flat()
}

/** True if the arguments look like the shell's expansion of an unquoted `*`. */
async function isEachFile(typed: readonly string[]): Promise<boolean> {
  const files = (await readdir('.').catch(() => [])).filter((name) => !name.startsWith('.'))
  return files.some((name) => name.includes('.')) && files.every((name) => typed.includes(name))
}

export async function addToken(request: FileRequest, name: string): Promise<void> {
  printToken(request, name, await accessFileAt(request.path).addToken(name).catch(asUsageError))
}

export async function removeToken(
  { path, terminal }: FileRequest,
  user: string,
  id: string,
): Promise<void> {
  const removed = readWord(id)
  const tokenIds = await accessFileAt(path).removeToken(user, removed).catch(asUsageError)
  const left = tokenIds.length === 0 ? 'has no token now' : `still has ${tokenIds.join(', ')}`
  if (terminal.json) terminal.print(toJson({ user, removed, tokenIds }))
  else terminal.tell(`${user} has lost ${removed}, and ${left}. Copy ${path} to each node.`)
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
  const spaces = { lock: lock.map(quoted), read: read.map(quoted) }
  const lists = { tokens: tokenIds, admin: admin ? ['yes'] : [], ...spaces, quota: limits }
  return Object.entries(lists)
    .filter(([, items]) => items.length > 0)
    .map(([key, items]) => `  ${key.padEnd(7)}${visible(items.join(', '))}`)
}

/** Without quotes one name with a blank or a comma would look like two. */
function quoted(name: string): string {
  return /[\s,]/.test(name) ? `"${name}"` : name
}

function asUsageError(cause: Error): never {
  throw cause.name === 'NodeError' ? usageError(cause.message, { cause }) : cause
}
