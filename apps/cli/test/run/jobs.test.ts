// @module-tag slow
/** Jobs of `holdfast run` that have a period or a tick, on a real node, and beside the last release. */
import { rmSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { runOnce } from '@holdfast/client/recipes'
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { checkOut, hasCommit, LAST_RELEASE } from '../releases/checkout.ts'
import { holdfast } from '../support/in-process.ts'
import { startPlayCluster } from '../support/play-cluster.ts'

const cluster = await startPlayCluster({ nodes: 1, timing: 'wan' })
const client = await cluster.connect()
const space = client.lockspace('default')
afterAll(() => client.close())

const TIME = 1_800_000_000_000
const run = (name: string, tick, ...more: string[]) =>
  cluster.holdfast(['run', '-E', '0', '--tick', `${tick}`, name, ...more]).ended

/** Resolves when the job is at work, with the function that ends it. */
async function begin(name: string, tick) {
  const [begun, ended] = [Promise.withResolvers(), Promise.withResolvers()]
  const running = runOnce(space, name, { tick }, () => begun.resolve() ?? ended.promise)
  await begun.promise
  return () => ended.resolve() ?? running
}

test('a machine that lacks the command leaves the run to others, and `why` names the one that did it', async () => {
  expect((await run('backup', TIME, 'no-such-command')).code).toBe(127)
  expect((await run('backup', '2027-01-15 09:00:00+0100', 'echo', 'ran')).stdout).toBe('ran\n')
  expect(await runOnce(space, 'backup', { tick: TIME }, expect.unreachable)).toBe(false)
  const why = (await holdfast('why', 'backup')).stdout.replaceAll('\n', ' ')
  expect(why).toMatch(/^The job last ran at \S+Z, .* ago, in echo.* on /)
  expect(why).toContain(hostname().slice(0, 30))
})

test('a named tick waits for its turn, and with -n does not count as done', async () => {
  const end = await begin('bill', 'a')
  const waiting = run('bill', 'b', 'echo', 'ran')
  expect(await run('bill', 'c', '-n', 'echo', 'ran')).toMatchObject({ code: 69, stdout: '' })
  await end()
  expect(await waiting).toMatchObject({ code: 0, stdout: 'ran\n' })
})

test('a planned time is skipped while an earlier one is at work, and says so even with -E 0', async () => {
  const end = await begin('report', TIME)
  const { code, stdout, stderr } = await run('report', TIME + 1_000, 'echo', 'ran')
  expect([code, stdout]).toEqual([0, ''])
  expect(stderr).toContain('the run of 2027-01-15T08:00:01.000Z is skipped')
  await end()
})

describe.skipIf(!hasCommit(LAST_RELEASE))('beside 0.5.0 (skipped without the git history)', () => {
  test('no run is done by both releases, in any spelling', { timeout: 300_000 }, async () => {
    const root = checkOut(LAST_RELEASE)
    onTestFinished(() => rmSync(root, { recursive: true }))
    const runOld = async (ticks: readonly unknown[]): Promise<readonly boolean[]> => {
      const args = [join(root, 'packages/client/src'), JSON.stringify(ticks)]
      const program = cluster.script(new URL('ticks-program.ts', import.meta.url), args)
      const { stdout, stderr } = await program.ended
      expect(stderr).toBe('')
      return JSON.parse(stdout)
    }
    const job = vi.fn()
    const times = Array.from({ length: 24 }, (_, at) => TIME + at * 1_000)
    const ticks = times.map((time, at) => [time, `${time}`, `name ${at}`][at % 3])
    const [first, rest] = [ticks.slice(0, 3), ticks.slice(3)]
    expect(await runOld(first)).toEqual([true, true, true])
    for (const tick of ticks) await runOnce(space, 'mixed', { tick }, job)
    expect(job).toHaveBeenCalledTimes(rest.length)
    expect(await runOld(ticks)).toEqual(ticks.map(() => false))
    expect(await runOld([TIME + 60_000])).toEqual([true])
  })
})
