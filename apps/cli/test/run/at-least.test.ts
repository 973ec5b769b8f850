// @module-tag extended
/** Jobs of `runOnce` and of `holdfast run --at-least` in real processes that end early. */
import { afterAll, describe, expect, test } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startPlayCluster } from '../support/play-cluster.ts'

const cluster = await startPlayCluster({ nodes: 1, timing: 'wan' })
const client = await cluster.connect()
afterAll(() => client.close())

const LINES = { hang: 'exec sleep 600', fail: 'echo disk full >&2; exit 1', succeed: 'true' }
const run = (name: string, line: string, flags: readonly string[] = []) =>
  cluster.holdfast(['run', ...flags, '--at-least', '10m', name, '-c', `echo began; ${line}`])
const starters = {
  recipe: (name, end) => cluster.script(new URL('job-program.ts', import.meta.url), [name, end]),
  command: (name, end) => run(name, LINES[end]),
}

/** Both kinds of program skip the job, although its lock is free. */
async function expectSkipped(name: string): Promise<void> {
  await client.lockspace('default').request(name, String)
  expect((await starters.recipe(name, 'fail').ended).stdout).toBe('false\n')
  const { code, stderr } = await holdfast('run', '--at-least', '10m', name, 'false')
  expect([code, stderr]).toEqual([75, expect.stringContaining('has run already')])
}

describe.each(Object.entries(starters))('a job of the %s', (kind, start) => {
  test.each([
    ['SIGKILL', 'hang'],
    ['SIGTERM', 'hang'],
    ['SIGTERM', 'succeed'],
  ])('is not repeated after %s (%s)', { timeout: 60_000 }, async (signal, end) => {
    const name = `${kind}-${signal}-${end}`
    const first = start(name, end)
    await first.said('began')
    first.child.kill(signal)
    await first.ended
    await expectSkipped(name)
  })

  test('fails at once, and runs again only when an operator names it', async () => {
    const name = `${kind}-${'long'.repeat(61)}`.padEnd(255, 'g')
    for (const _ of [0, 1]) {
      const { code, stdout, stderr } = await start(name, 'fail').ended
      expect([code, stdout, stderr]).toEqual([1, 'began\n', expect.stringContaining('disk full')])
      await client.purge()
      expect((await holdfast('release', name)).code).toBe(64)
      await expectSkipped(name)
      expect((await holdfast('release', name, '--force', '--yes')).code).toBe(0)
    }
  })

  test('runs again after `release`, also while its program keeps the lock', async () => {
    const first = start(kind, 'succeed')
    await first.said('began')
    const { stderr } = await holdfast('release', kind, '--force', '--yes')
    expect(stderr).toContain('The job can then run again')
    await first.ended
    expect((await start(kind, 'fail').ended).stdout).toBe('began\n')
  })
})

test('a revocation ends the command, and leaves its marker', async () => {
  const first = run('revoked', LINES.hang)
  await first.said('began')
  const [held] = await Array.fromAsync(
    client.locks({ filter: { resource: { space: 'default', name: 'revoked' } } }),
  )
  await client.revoke(`${held.sessionId}#${held.lock}`)
  expect((await first.ended).code).toBe(76)
  await expectSkipped('revoked')
})

test.each([[[]], [['-w', '1h']]])('a second command skips, and does not wait: %j', async (more) => {
  const name = `busy${more.length}`
  const first = run(name, LINES.hang)
  await first.said('began')
  expect(await run(name, 'true', more).ended).toMatchObject({ code: 75, stdout: '' })
  first.child.kill('SIGTERM')
  await first.ended
})

test.each(['--every=30d', '--tick=2027-01'])('%s runs once, and keeps no lock', async (flag) => {
  const start = () => cluster.holdfast(['run', flag, flag.slice(2, 6), 'echo', 'ran']).ended
  expect(await start()).toMatchObject({ code: 0, stdout: 'ran\n' })
  expect(await start()).toMatchObject({ code: 75, stderr: expect.stringContaining('has run') })
  expect((await holdfast('release', flag.slice(2, 6), '--force', '--yes')).code).toBe(0)
  expect(await start()).toMatchObject({ code: 0, stdout: 'ran\n' })
})

test.each([['--every=1d', '--tick=a'], ['--every=0'], ['--tick='], ['--every=1d', '-s']])(
  '%s is refused as a job',
  async (...flags) => expect((await holdfast('run', ...flags, 'a', 'true')).code).toBe(64),
)

test.each(['-s', '--slots=2', '--range=0-9', '--mode=PW'])('%s is refused', async (flag) => {
  const { code, stderr } = await holdfast('run', flag, '--at-least', '1m', 'part', 'true')
  expect([code, stderr]).toEqual([64, expect.stringContaining('has a whole, exclusive lock')])
})
