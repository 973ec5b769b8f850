/** An operator takes a lock from a program. */
import { expect, test } from 'vitest'
import { SeveralNodes, until } from '../support/several-nodes.ts'

test('a waiting request fails with the message of the operator', async () => {
  const nodes = new SeveralNodes(['n1'])
  await using cluster = await nodes.connect({ portsMax: 1 })
  await cluster.lockspace('s').acquire('a')
  const waiting = cluster.lockspace('s').acquire('a')
  await until(() => nodes.lockCount === 2)
  const line = nodes.line(0)
  const locks = line.calls.flatMap((call) => (call.kind === 'request' ? [call.lock] : [])).slice(1)
  nodes.tell(line, { kind: 'revoking', locks, detail: 'it waits in vain' })
  await expect(waiting).rejects.toThrow('lost: revoked (it waits in vain)')
})
