import { describeTransport } from '@holdfast/transport/conformance'
import { tcpTransport } from '@holdfast/transport-tcp'
import { expect, it } from 'vitest'
import { meet } from '../examples/alone.ts'
import { listen, longHandshake, socketPaths, tls, tokens } from './fixture.ts'

const newPath = socketPaths()
const places = {
  TCP: () => ({ listen }),
  TLS: () => ({ listen, tls }),
  'a Unix socket': () => ({ socketPath: newPath() }),
}

for (const [name, place] of Object.entries(places)) {
  describeTransport(`frames over ${name}`, {
    capabilities: { ordered: true, reliable: true },
    createTransport: (identity, limits) =>
      tcpTransport({ identity, tokens, ...place(), limits: { ...longHandshake, ...limits } }),
  })
}

it('the example runs', async () => {
  expect(await meet(newPath())).toBe('n1')
})
