import { createCallWriter, createEventReader } from '@holdfast/session/wire'
import { webSocketTransport } from '@holdfast/transport-ws'
import { expect, onTestFinished, test } from 'vitest'
import { billing, startTeams, tokenOf } from './teams.ts'

test('a client of version 1 has the same rights, and gets no field that it does not know', async () => {
  const { node, as } = await startTeams([billing])
  const space = (await as('billing')).lockspace('billing')
  await space.acquire('a', { label: 'monthly' })
  space.acquire('a').catch(String)
  await space.whoHas('a')
  const transport = webSocketTransport({
    identity: { cluster: 'holdfast', node: 'old', incarnation: '0123456789abcdef', role: 'client' },
    tokens: { client: tokenOf('billing') },
  })
  onTestFinished(() => transport.close())
  const channel = await transport.dial({ address: node.address })
  const frames = { frameBytesMax: 65_536 }
  const reader = createEventReader(frames)
  const heard = []
  channel.receive({
    onFrame: (frame) => heard.push(...reader.decode(frame).items),
    onClose: () => undefined,
  })
  const calls = [
    { kind: 'query', call: 1, what: 'status' },
    { kind: 'query', call: 2, what: 'sessions' },
    { kind: 'query', call: 3, what: 'locks', scope: 'cluster', filter: { details: true } },
    { kind: 'purge', call: 4, space: 'payroll' },
  ]
  for (const frame of createCallWriter(frames).encode(calls)) channel.send(frame)
  await expect.poll(() => heard).toHaveLength(1 + calls.length)
  const text = JSON.stringify(heard, (_, value) => (typeof value === 'bigint' ? 0 : value))
  expect(text).toContain('user billing may not lock in the lockspace payroll')
  expect(text).toMatch(/"blockedBy":\[\{.*"billing-app"/)
  expect(text).not.toMatch(/"(user|tokenId|limitedUser|label|code)":/)
})
