import { ConnectError } from '../base/errors.ts'
import { isNoNodeUp } from '../base/retry.ts'
import type { ClusterOptions } from '../session/cluster-options.ts'

type OpenPort = ClusterOptions['openPort']

/**
 * Warns once for each outage, because calls without a timeout would wait in silence. Without `isLazy` the first
 * dial is exempt: `connect` rejects then.
 */
export function withNoNodeWarning(openPort: OpenPort, isLazy = false): OpenPort {
  let mayWarn = isLazy
  return async (...how) => {
    try {
      const port = await openPort(...how)
      mayWarn = true
      return port
    } catch (error) {
      if (mayWarn && ConnectError.is(error) && isNoNodeUp(error)) {
        mayWarn = false
        process.emitWarning(error.message, 'HoldfastConnectWarning')
      }
      throw error
    }
  }
}
