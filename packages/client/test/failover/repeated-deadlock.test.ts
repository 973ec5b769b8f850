import { expect, onTestFinished, test, vi } from 'vitest'
import { timeoutClock } from '../../src/base/waiting.ts'
import { setting } from '../support/setting.ts'

test('a repeated request reports a deadlock that outlasts its lost session', async () => {
  const now = vi.spyOn(timeoutClock, 'now').mockReturnValue(0)
  onTestFinished(() => now.mockRestore())
  const { node, cluster } = await setting()
  const acquiring = cluster.lockspace('s').as('x').acquire('a')
  await node.next('request')
  node.cut('partitioned')
  node.settle(await node.next('request'), 'deadlock')
  const last = await Promise.race([node.next('request'), acquiring])
  now.mockReturnValue(2_000)
  node.settle(last, 'deadlock')
  await expect(acquiring).rejects.toMatchObject({ name: 'LockDeadlockError' })
})
