import type { TransportOption } from '@holdfast/transport'
import { isTransportOption, resolveTransport } from '@holdfast/transport/internal/sockets'
import { messageOf, NodeError } from './errors.ts'
import type { NodeOptions } from './options.ts'

/** Finds the module of a custom transport once, because the working directory may change. Throws `NodeError`. */
export function withTransport<Options extends Pick<NodeOptions, 'transport'>>(
  options: Options,
): Options {
  if (!isTransportOption(options?.transport)) return options
  try {
    return { ...options, transport: resolveTransport(options.transport as TransportOption) }
  } catch (cause) {
    throw new NodeError(messageOf(cause), { code: 'bad-options', cause })
  }
}
