/** Adds users and tokens to an access file for the command. Comments and layout stay, and the file becomes UTF-8. */
import { open, realpath, rename, rm, stat } from 'node:fs/promises'
import { readTextFile } from '@holdfast/driver'
import type { ValueNode } from '@humanwhocodes/momoa'
import { randomToken } from '../host/client-token.ts'
import { messageOf, NodeError } from '../options/errors.ts'
import { type JsonFile, parseJson } from '../options/json-text.ts'
import { readUsers, userFault, valueAt } from './access-file.ts'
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
}

const EMPTY = '{\n  "users": [\n  ]\n}\n'

/** The access file at that path. */
export function accessFileAt(path: string): AccessFile {
  return {
    async users() {
      const text = await readTextFile(path).catch(asNodeError)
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
        const fault = isKnown ? `${path} has a user ${name} already` : userFault(entry)
        if (fault !== undefined) throw new NodeError(fault, { code: 'bad-options' })
        return appended(
          file,
          ['users'],
          `\n    ${JSON.stringify(entry, null, 1).replace(/\n */g, ' ')}`,
        )
      }),
    addToken: (name) =>
      withNewToken(path, (file, token) => {
        const at = readUsers(file).findIndex((user) => user.name === name)
        if (at === -1) throw new NodeError(`${path} has no user ${name}`, { code: 'bad-options' })
        return appended(file, ['users', at, 'tokens'], ` "${token}"`)
      }),
  }
}

/** The text with one more item in the list at that path. The item comes after a comment on the last one. */
function appended(file: JsonFile, path: readonly PropertyKey[], item: string): string {
  const { text } = file
  const list = valueAt(parseJson(file) as ValueNode, path) as Extract<ValueNode, { type: 'Array' }>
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
  const real = await realpath(path).catch(() => path)
  await replace(real, (text) => {
    const changed = change({ name: path, text }, token)
    readUsers({ name: path, text: changed })
    return changed
  }).catch(asNodeError)
  return { token, tokenId: tokenIdOf(token) }
}

/** Writes a draft and renames it, so that a node never reads half a file. The draft also keeps a second command out. */
async function replace(path: string, change: (text: string) => string): Promise<void> {
  const draftPath = `${path}.draft`
  const draft = await open(draftPath, 'wx', 0o600)
  try {
    const old = await stat(path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
    })
    const text = old === undefined ? '' : await readTextFile(path)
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
