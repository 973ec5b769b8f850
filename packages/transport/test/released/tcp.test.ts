import { describeTransport } from '@holdfast/transport/conformance'
import { tcpTransport } from './tcp-transport.ts'

describeTransport('an adapter of release 320cae5', {
  capabilities: { ordered: true, reliable: true },
  createTransport: (identity, limits) => tcpTransport({ identity, limits }),
})
