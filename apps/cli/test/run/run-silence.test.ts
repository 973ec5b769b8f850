// @module-tag extended
import { expect, test, vi } from 'vitest'
import { run } from '../../src/commands/use/run/run.ts'

// A real call has 30 s or more.
vi.mock('../../../../packages/client/src/recipes/run-plan.ts', async (original) => {
  const { planRun } = await original()
  return { planRun: (...given) => ({ ...planRun(...given), claimMs: 1_000 }) }
})

vi.mock('@holdfast/client', async (original) => {
  const never = () => new Promise(() => undefined)
  const client = await original()
  const acquire = async (name) => {
    throw new client.LockTimeoutError({ resource: { space: 'default', name }, mode: 'EX' })
  }
  const tryAcquire = () => new Promise((end) => setTimeout(end, 1_100, { release: vi.fn() }))
  const connect = async () => {
    const { testCluster } = await import('@holdfast/client/testing')
    const space = (await testCluster()).lockspace('default')
    const lockspace = () => Object.assign(space, { acquire, tryAcquire, whoHas: never })
    return { node: 'n1', status: never, lockspace, close: vi.fn() }
  }
  return { ...client, connect }
})

test('a node that falls silent is no busy lock, which `-E 0` would report as done', async () => {
  const flags = { space: 'default', wait: '0', nonblock: true, conflictExitCode: '0' }
  const request = { name: 'job', command: ['true'], flags, access: {}, terminal: { tell: vi.fn() } }
  await expect(run(request)).rejects.toMatchObject({ exitCode: 69 })
})

test('a grant that comes too late for its period does not run the job', async () => {
  const flags = { space: 'default', wait: '600', nonblock: true, every: '2s' }
  const request = {
    name: 'late',
    command: ['true'],
    flags,
    access: {},
    terminal: { tell: vi.fn() },
  }
  await expect(run(request)).rejects.toMatchObject({
    exitCode: 69,
    message: expect.stringContaining('may have run elsewhere'),
  })
})
