import { randomBytes } from 'node:crypto'
import { tcpTransport } from '@holdfast/transport-tcp'

/** A client dials a server at its Unix socket; resolves to the server's name. */
export async function meet(socketPath: string): Promise<string> {
  const secret = (bytes: number): string => randomBytes(bytes).toString('hex')
  const tokens = { peer: secret(32), client: secret(32) }
  const server = tcpTransport({
    identity: { cluster: 'demo', node: 'n1', incarnation: secret(8), role: 'peer' },
    socketPath,
    tokens,
  })
  server.onChannel((channel) => channel.close())
  const client = tcpTransport({
    identity: { cluster: 'demo', node: 'c1', incarnation: secret(8), role: 'client' },
    tokens: { client: tokens.client },
  })
  const { remote } = await client.dial({ address: await server.listen() })
  await Promise.all([client.close(), server.close()])
  return remote.node
}
