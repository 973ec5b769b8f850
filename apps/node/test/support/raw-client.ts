import type { SessionEvent } from '@holdfast/session'
import { createCallWriter, createEventReader } from '@holdfast/session/wire'
import { webSocketTransport } from '@holdfast/transport-ws'
import { expect } from 'vitest'

const frameBytesMax = 65_536

/** A client that says what it likes. It skips the node's greeting. */
export async function connectRaw(address: string, token: string) {
  const transport = webSocketTransport({
    identity: { cluster: 'holdfast', node: 'raw', incarnation: '0123456789abcdef', role: 'client' },
    tokens: { client: token },
  })
  const channel = await transport.dial({ address })
  const writer = createCallWriter({ frameBytesMax })
  const reader = createEventReader({ frameBytesMax })
  const heard: SessionEvent[] = []
  const closed = new Promise<string>((resolve) => {
    channel.receive({
      onFrame(frame) {
        const read = reader.decode(frame)
        if (read.ok) heard.push(...read.items.filter((event) => !('version' in event)))
      },
      onClose: resolve,
    })
  })
  return {
    channel,
    heard,
    closed,
    say(...calls) {
      const named = calls.map((call) => (call.kind === 'ping' ? { version: 9, ...call } : call))
      for (const frame of writer.encode(named)) channel.send(frame)
    },
    /** Resolves with the first event of one of these kinds. */
    async until(...kinds) {
      const find = () => heard.find(({ kind }) => kinds.includes(kind))
      await expect.poll(find, { interval: 2 }).toBeDefined()
      return find() as never
    },
  }
}

/** Begins a route of the session with this secret, up to the replay. Tries again while the node takes no sessions. */
export async function attachRaw(address: string, token: string, secret: string, entries: number) {
  for (;;) {
    const client = await connectRaw(address, token)
    client.say({ kind: 'attach', call: 0, secret, route: 2, locks: entries, outliveMs: 0 })
    if ((await client.until('attached', 'closed')).kind === 'closed') {
      client.channel.close('the node takes no sessions yet')
      continue
    }
    client.say({ kind: 'confirm', call: 0, entries })
    await client.until('replay')
    return client
  }
}
