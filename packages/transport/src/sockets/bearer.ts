import { isSame } from './proof.ts'

const SCHEME = 'Bearer '

/**
 * The header with the token itself. Only for an encrypted connection to a listener that has shown its
 * certificate.
 */
export function bearer(token: string): string {
  return SCHEME + token
}

/** True when the header carries the token. */
export function isBearerOf(header: string, token: string): boolean {
  return header.startsWith(SCHEME) && isSame(header.slice(SCHEME.length), token)
}
