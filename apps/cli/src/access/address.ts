import { readAddresses } from '@holdfast/client/internal'
import { usageError } from '../io/exit-code.ts'

/** Parses a user-supplied address list. Throws a usage error if an entry is not an address. */
export function readTypedAddresses(list: string): readonly string[] {
  const addresses = readAddresses(list)
  const isWrong = (one: string): boolean =>
    !/^(wss?|tcp|tls|unix):$/.test(URL.parse(one)?.protocol ?? '')
  const wrong = addresses.length === 0 ? list : addresses.find(isWrong)
  if (wrong === undefined) return addresses
  const forms = 'localhost:7400, n1, [::1]:7400 or wss://gateway/locks'
  const shown = wrong.replace(/\/\/\S*@/, '//')
  throw usageError(`"${shown}" is no address: it looks like ${forms}`)
}
