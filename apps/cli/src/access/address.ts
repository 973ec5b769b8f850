import { loadTransport, readAddresses } from '@holdfast/client/internal'
import type { ClientSettings } from '@holdfast/driver/internal'
import { usageError } from '../io/exit-code.ts'

/** Parses a user-supplied address list. Throws a usage error if an entry is not an address. */
export function readTypedAddresses(list: string, isCustom = false): readonly string[] {
  const addresses = readAddresses(list, isCustom)
  const isWrong = (one: string): boolean =>
    !isCustom && !/^(wss?|tcp|tls|unix):$/.test(URL.parse(one)?.protocol ?? '')
  const wrong = addresses.length === 0 ? list : addresses.find(isWrong)
  if (wrong === undefined) return addresses
  const forms = 'localhost:7400, n1, [::1]:7400 or wss://gateway/locks'
  const shown = wrong.replace(/\/\/\S*@/, '//')
  const hint = /^\w+:\/\//.test(wrong) ? ', unless you give --transport' : ''
  throw usageError(`"${shown}" is no address: it looks like ${forms}${hint}`)
}

/** Rejects with a usage error for a module that is missing, or has the wrong export. */
export async function checkTransport({
  transport,
}: Pick<ClientSettings, 'transport'>): Promise<void> {
  if (transport === undefined) return
  await loadTransport(transport).catch((cause: Error) =>
    Promise.reject(usageError(cause.message, { cause })),
  )
}
