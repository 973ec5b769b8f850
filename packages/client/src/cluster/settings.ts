import { readClientSettings, tokenSourceOf } from '@holdfast/driver/internal'
import { visible } from '@holdfast/primitives/internal'
import { resolveTransport } from '@holdfast/transport/internal/sockets'
import type { ConnectOptions } from './connect-options.ts'

export function warnOfSettings(sentence: string): void {
  process.emitWarning(visible(sentence), 'HoldfastSettingsWarning')
}

/** Merges in the settings of the `holdfast` command. Options take precedence, as the command's flags do. */
export async function withSettings(
  options: ConnectOptions,
): Promise<{ readonly address: string; readonly options: ConnectOptions }> {
  const { cluster, token: own, tls } = options
  const hasOwnCa = (tls?.ca ?? tls?.caFile) !== undefined
  const environment = {
    ...process.env,
    ...(cluster !== undefined && { HOLDFAST_CLUSTER: cluster }),
    // A placeholder that marks the token as given, so the program's token is never sent to the nodes in the
    // host-wide settings file.
    ...(own !== undefined && { HOLDFAST_ACCESS_TOKEN: 'given', HOLDFAST_ACCESS_TOKEN_FILE: '' }),
    ...(hasOwnCa && { HOLDFAST_TLS_CA: '' }),
  }
  const { ca, caFile, ...settings } = await readClientSettings(environment, {
    warn: warnOfSettings,
  })
  const transport = options.transport ?? settings.transport
  const token = own ?? tokenSourceOf(settings)
  return {
    address: settings.address,
    options: {
      ...options,
      cluster: settings.cluster,
      ...(token !== undefined && { token }),
      ...(transport && { transport: resolveTransport(transport) }),
      ...(!hasOwnCa && ca && caFile && { tls: { ...tls, ca, caFile } }),
    },
  }
}
