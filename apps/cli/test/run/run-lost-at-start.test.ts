import { testCluster } from '@holdfast/client/testing'
import { expect, test, vi } from 'vitest'
import { runChild } from '../../src/commands/use/run/child.ts'

// Only there does a thread start the command, which takes a while.
test.runIf(process.platform === 'linux')(
  'a loss during the preparations starts no command',
  async () => {
    const cluster = await testCluster()
    const running = runChild({
      command: [process.execPath, '--eval', ''],
      environment: {},
      lock: await cluster.lockspace('s').acquire('job'),
      graceMs: 0,
      leavesRunning: false,
      onLost: vi.fn(),
      onLeftBehind: vi.fn(),
      onNotStarted: vi.fn(),
    })
    void cluster.close()
    await expect(running).rejects.toMatchObject({ code: 'lock-lost' })
  },
)
