/** Remembers the tokens that nodes on this machine have left for its user, so that a failover needs no file. */
import type { Millis } from '@holdfast/primitives'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'
import { readLoopbackToken } from '@holdfast/transport-ws/internal'

/** By address. */
export type LocalTokens = ReadonlyMap<string, string>

/** After this time a failover goes on with the other addresses. A late token serves its next round. */
const READ_MS: Millis = 500

/** Each thread has its own. */
const tokens = new Map<string, string>()

/** Reads the token anew. If its file is gone, the node may still accept the last one. */
export async function readLocalToken(
  address: string,
  isCustom: boolean,
): Promise<string | undefined> {
  const token = await readLoopbackToken(address, isCustom)
  if (token !== undefined) tokens.set(address, token)
  return token
}

/** For a failover: the last token, unless the node has refused it. */
export async function lastLocalToken(
  address: string,
  isCustom: boolean,
): Promise<string | undefined> {
  if (tokens.has(address)) return tokens.get(address)
  const late = Promise.withResolvers<undefined>()
  const timer = setTimeout(() => late.resolve(undefined), READ_MS)
  const reading = Promise.race([readLocalToken(address, isCustom), late.promise])
  return await reading.finally(() => clearTimeout(timer))
}

/** A node without a data folder has a new token after each start. */
export function forgetLocalToken(address: string, refused: string): void {
  if (tokens.get(address) === refused) tokens.delete(address)
}

/** What this thread knows of these addresses, for another thread. */
export function knownLocalTokens(addresses: readonly string[]): LocalTokens {
  return new Map([...tokens].filter(([address]) => addresses.includes(address)))
}

/** Takes what another thread knows. */
export function adoptLocalTokens(known: LocalTokens): void {
  for (const [address, token] of known) tokens.set(address, token)
}
