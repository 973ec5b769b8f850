/**
 * Edits the users and tokens of an access file for the CLI. Preserves comments and layout, and writes UTF-8.
 */
import { open, realpath, rename, rm, stat } from 'node:fs/promises'
import type { ValueNode } from '@humanwhocodes/momoa'
import { randomToken } from '../host/client-token.ts'
import { messageOf, NodeError } from '../options/errors.ts'
import { type JsonFile, parseJson } from '../options/json-text.ts'
import { readAccessText, readUsers, userError, valueAt } from './access-file.ts'
import type { UserEntry } from './user.ts'
import { tokenIdOf } from './users.ts'

/** A user of an access file, with the ids of its tokens in their order. */
export interface ListedUser extends Omit<UserEntry, 'tokens'> {
  readonly tokenIds: readonly string[]
}

/** A new token, and the id by which lists and logs name it. */
export interface NewToken {
  readonly token: string
  readonly tokenId: string
}

/** An access file, for a command that changes it. Each call rejects with `NodeError`, and then has changed nothing. */
export interface AccessFile {
  /** Checks the file, and lists its users. */
  users(): Promise<readonly ListedUser[]>
  /** Creates the file if there is none. */
  addUser(user: Omit<UserEntry, 'tokens'>): Promise<NewToken>
  /** The other tokens of the user stay. */
  addToken(name: string): Promise<NewToken>
  /** Removes the token with this id. Resolves with the ids of the user's other tokens. */
  removeToken(name: string, tokenId: string): Promise<readonly string[]>
}

const EMPTY = '{\n  "users": [\n  ]\n}\n'

/** The access file at that path. */
export function accessFileAt(path: string): AccessFile {
  return {
    async users() {
      const text = await readAccessText(path).catch(asNodeError)
      const listed = ({ tokens, ...user }: UserEntry): ListedUser => ({
        ...user,
        tokenIds: tokens.map(tokenIdOf),
      })
      return readUsers({ name: path, text }).map(listed)
    },
    addUser: ({ name, ...rights }) =>
      withNewToken(path, (file, token) => {
        const entry = { name, tokens: [token], ...rights }
        const isKnown = readUsers(file).some((user) => user.name === name)
        const problem = isKnown ? `${path} has a user ${name} already` : userError(entry)
        if (problem !== undefined) throw new NodeError(problem, { code: 'bad-options' })
        return appended(
          file,
          ['users'],
          `\n    ${JSON.stringify(entry, null, 1).replace(/\n */g, ' ')}`,
        )
      }),
    addToken: (name) =>
      withNewToken(path, (file, token) => {
        return appended(file, ['users', userIn(file, name).at, 'tokens'], ` "${token}"`)
      }),
    async removeToken(name, tokenId) {
      const text = await rewrite(path, (file) => {
        const { at, tokenIds } = userIn(file, name)
        const index = tokenIds.indexOf(tokenId)
        if (index !== -1) return without(file, ['users', at, 'tokens'], index)
        // The error does not repeat the id, because somebody may have typed the token itself.
        const known = tokenIds.length === 0 ? 'it has none' : `give one of ${tokenIds.join(', ')}`
        throw new NodeError(`${name} has no token with that id: ${known}`, { code: 'bad-options' })
      })
      return userIn({ name: path, text }, name).tokenIds
    },
  }
}

function userIn(
  file: JsonFile,
  name: string,
): { readonly at: number; readonly tokenIds: readonly string[] } {
  const users = readUsers(file)
  const at = users.findIndex((user) => user.name === name)
  if (at === -1) throw new NodeError(`${file.name} has no user ${name}`, { code: 'bad-options' })
  return { at, tokenIds: users[at]?.tokens.map(tokenIdOf) ?? [] }
}

function listAt(
  file: JsonFile,
  path: readonly PropertyKey[],
): Extract<ValueNode, { type: 'Array' }> {
  return valueAt(parseJson(file) as ValueNode, path) as Extract<ValueNode, { type: 'Array' }>
}

/** The comma between two items, after any comments. */
const COMMA = /^((?:\s|\/\/.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*), */

/** The text without one item of a list, and without one comma beside it. So plain JSON stays plain JSON. */
function without(file: JsonFile, path: readonly PropertyKey[], index: number): string {
  const { text } = file
  const { elements } = listAt(file, path)
  const { start, end } = (elements[index] as (typeof elements)[number]).value.loc
  const behind = text.slice(end.offset)
  if (COMMA.test(behind)) return text.slice(0, start.offset) + behind.replace(COMMA, '$1')
  const from = elements[index - 1]?.value.loc.end.offset ?? start.offset
  return text.slice(0, from) + text.slice(from, start.offset).replace(COMMA, '$1') + behind
}

/** The text with one more item in the list at that path. The item comes after a comment on the last one. */
function appended(file: JsonFile, path: readonly PropertyKey[], item: string): string {
  const { text } = file
  const list = listAt(file, path)
  const last = list.elements.at(-1)?.value.loc.end.offset
  if (last === undefined) return inserted(text, list.loc.start.offset + 1, item)
  const comment = item.startsWith('\n') ? /^ *(,?) *\/\/.*/.exec(text.slice(last)) : null
  if (comment === null) return inserted(text, last, `,${item}`)
  const withItem = inserted(text, last + comment[0].length, item)
  return comment[1] === ',' ? withItem : inserted(withItem, last, ',')
}

function inserted(text: string, at: number, more: string): string {
  return text.slice(0, at) + more + text.slice(at)
}

type Change = (file: JsonFile, token: string) => string

async function withNewToken(path: string, change: Change): Promise<NewToken> {
  const token = randomToken()
  await rewrite(path, (file) => change(file, token))
  return { token, tokenId: tokenIdOf(token) }
}

/** Resolves with the new content, which is validated before it is written. */
async function rewrite(path: string, change: (file: JsonFile) => string): Promise<string> {
  const real = await realpath(path).catch(() => path)
  let changed = ''
  await replace(real, (text) => {
    changed = change({ name: path, text })
    readUsers({ name: path, text: changed })
    return changed
  }).catch(asNodeError)
  return changed
}

/**
 * Writes a temporary file and renames it, so that a node never reads a partial file. The temporary file also
 * locks out concurrent edits.
 */
async function replace(path: string, change: (text: string) => string): Promise<void> {
  const draftPath = `${path}.draft`
  const draft = await open(draftPath, 'wx', 0o600)
  try {
    const old = await stat(path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
    })
    const text = old === undefined ? '' : await readAccessText(path)
    await draft.writeFile(change(text.trim() === '' ? EMPTY : text))
    if (old !== undefined) {
      await draft.chown(old.uid, old.gid)
      await draft.chmod(old.mode)
    }
    await draft.sync()
    await draft.close()
    await rename(draftPath, path)
  } catch (error) {
    await draft.close()
    await rm(draftPath, { force: true })
    throw error
  }
}

function asNodeError(cause: unknown): never {
  if (NodeError.is(cause)) throw cause
  const { code, path } = cause as NodeJS.ErrnoException
  const busy = `another command is changing the access file: try again, or remove ${path}`
  const detail = code === 'EEXIST' ? busy : `the access file cannot be used: ${messageOf(cause)}`
  throw new NodeError(detail, { code: 'bad-options', cause })
}
