import { createHash } from 'node:crypto'

/** The id of a session is a hash of its secret, so each node can check it without a table. */
export function idOfSecret(secret: string): string {
  return createHash('sha256').update(secret).digest('hex').slice(0, 32)
}
