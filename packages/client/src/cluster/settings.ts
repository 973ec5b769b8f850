import { readClientSettings, tokenSourceOf } from '@holdfast/driver/internal'
import { visible } from '@holdfast/primitives/internal'
import type { ConnectOptions } from './connect-options.ts'

export function warnOfSettings(sentence: string): void {
  process.emitWarning(visible(sentence), 'HoldfastSettingsWarning')
}

/** Adds the settings of the `holdfast` command to the options, which come first, like its flags. */
export async function withSettings(
  options: ConnectOptions,
): Promise<{ readonly address: string; readonly options: ConnectOptions }> {
  const { cluster, token: own, tls } = options
  const environment = {
    ...process.env,
    ...(cluster !== undefined && { HOLDFAST_CLUSTER: cluster }),
    // The variable only says that the program has a token. So that token never goes to the nodes of the machine's file.
    ...(own !== undefined && { HOLDFAST_CLIENT_TOKEN: 'given', HOLDFAST_CLIENT_TOKEN_FILE: '' }),
    ...(tls?.ca !== undefined && { HOLDFAST_TLS_CA: '' }),
  }
  const settings = await readClientSettings(environment, { warn: warnOfSettings })
  const [token, ca] = [own ?? tokenSourceOf(settings), tls?.ca ?? settings.ca]
  return {
    address: settings.address,
    options: {
      ...options,
      cluster: settings.cluster,
      ...(token !== undefined && { token }),
      ...(ca !== undefined && { tls: { ...tls, ca } }),
    },
  }
}
