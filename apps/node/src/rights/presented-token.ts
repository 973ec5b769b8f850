/**
 * The access token that a connection last presented. While its user has a newer one, the node periodically
 * asks the client for its current token.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { performance } from '@holdfast/transport/timers'
import type { Login, Users } from './users.ts'

/** Exponential backoff between requests, because the client may fetch its token from a remote service. */
const PAUSE_MS = { first: 500, most: 10_000 }

export class PresentedToken {
  login: Login
  isRemoved = false
  #digest: string
  #isNewest = true
  #askAt: Instant = 0
  #pauseMs: Millis = PAUSE_MS.first

  constructor(digest: string, login: Login) {
    this.#digest = digest
    this.login = login
  }

  /** Call this for each version of the access file. */
  compare(users: Users): void {
    this.isRemoved = users.loginOf(this.#digest)?.user !== this.login.user
    this.#isNewest = !this.isRemoved && users.isNewest(this.#digest)
    this.#askAt = 0
    this.#pauseMs = PAUSE_MS.first
  }

  /** Handles the client's response. Returns true if it is a different token of the same user. */
  replace(digest: string, users: Users): boolean {
    const login = users.loginOf(digest)
    if (digest === this.#digest || login?.user !== this.login.user) return false
    this.#digest = digest
    this.login = login
    this.compare(users)
    return true
  }

  /** True when this pong should ask for the token. */
  takeTokenRequest(): boolean {
    if (this.#isNewest || performance.now() < this.#askAt) return false
    this.#askAt = performance.now() + this.#pauseMs
    this.#pauseMs = Math.min(PAUSE_MS.most, 2 * this.#pauseMs)
    return true
  }
}
