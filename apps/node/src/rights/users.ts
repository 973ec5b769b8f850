/** The users of one version of the access file, by their names and by their tokens. */
import { createHash } from 'node:crypto'
import { User, type UserEntry } from './user.ts'

/** The user of the client token. No user of the file can have this name. */
const CLIENT_TOKEN_USER = '(client-token)'

/** An authenticated user, and the token that it presented. */
export interface Login {
  readonly user: string
  readonly tokenId: string
}

/** Looks up the users of an access file by name or by token. */
export class Users {
  /** The digest of each token, which is its name for the transport. */
  readonly tokenNames: ReadonlyMap<string, string>
  /** The same for two files that differ only in layout, comments and order. */
  readonly digest: string
  readonly #byName = new Map<string, User>()
  readonly #logins = new Map<string, Login>()
  /** The digest of each user's last token in the file. */
  readonly #newest = new Set<string>()

  constructor(entries: readonly UserEntry[], clientTokens: readonly string[]) {
    const tokenNames = new Map<string, string>()
    for (const entry of [
      { name: CLIENT_TOKEN_USER, tokens: clientTokens, admin: true },
      ...entries,
    ]) {
      this.#byName.set(entry.name, new User(entry))
      for (const token of entry.tokens) {
        tokenNames.set(token, digestOf(token))
        this.#logins.set(digestOf(token), { user: entry.name, tokenId: tokenIdOf(token) })
      }
    }
    for (const token of entries.flatMap(({ tokens }) => tokens.slice(-1)).concat(clientTokens))
      this.#newest.add(digestOf(token))
    this.tokenNames = tokenNames
    this.digest = digestOf(entries.map(canonicalForm).sort().join('\n'))
  }

  get(name: string): User | undefined {
    return this.#byName.get(name)
  }

  loginOf(tokenName: string | undefined): Login | undefined {
    return tokenName === undefined ? undefined : this.#logins.get(tokenName)
  }

  /** Both client tokens count as newest, because their order is unknown. */
  isNewest(tokenName: string): boolean {
    return this.#newest.has(tokenName)
  }

  /** Looks up by digest, so that timing reveals nothing about a token. */
  withToken(token: string): User | undefined {
    const login = this.loginOf(digestOf(token))
    return login && this.get(login.user)
  }
}

/** Names a token in lists and logs. */
export function tokenIdOf(token: string): string {
  return digestOf(token).slice(0, 8)
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

function canonicalForm({
  name,
  tokens,
  lock = [],
  read = [],
  admin = false,
  quota,
}: UserEntry): string {
  const lists = [tokens, lock, read].map((list) => [...new Set(list)].sort())
  return JSON.stringify([name, lists, admin, quota?.sessions, quota?.locks])
}
