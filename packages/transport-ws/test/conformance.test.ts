import { describeTransport } from '@holdfast/transport/conformance'
import { webSocketTransport } from '@holdfast/transport-ws'
import { longHandshake, tokens } from './identity.ts'

describeTransport('the WebSocket transport', {
  capabilities: { ordered: true, reliable: true },
  createTransport: (identity, limits) =>
    webSocketTransport({
      identity,
      tokens,
      listen: { host: '127.0.0.1', port: 0 },
      limits: { ...longHandshake, ...limits },
    }),
})
