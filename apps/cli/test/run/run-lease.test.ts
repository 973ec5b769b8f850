// @module-tag extended
/** The command of `holdfast run` is dead before a rival gets its lock. */
import { afterAll, expect, test } from 'vitest'
import { startPlayCluster } from '../support/play-cluster.ts'
import { isRunning, pidSaid } from '../support/running.ts'
import { Tunnel } from '../support/tunnel.ts'

const cluster = await startPlayCluster({ nodes: 1, timing: 'wan' })
const client = await cluster.connect()
afterAll(() => client.close())
const TIMEOUT = { timeout: 90_000 }

/** Runs a job that answers SIGTERM with this line of the shell. A rival checks at its grant whether the job still runs. */
async function start(name: string, onTerm: string, ...flags: string[]) {
  const job = `trap '${onTerm}' TERM; echo $$; while :; do sleep 0.1; done 2> /dev/null`
  const running = cluster.holdfast(['run', ...flags, name, '-c', job])
  const pid = await pidSaid(running)
  const lock = flags.includes('--slots') ? `${name}/1` : name
  const overlaps = client.lockspace('default').request(lock, () => isRunning(pid))
  return { running, pid, lock, overlaps }
}

test.concurrent('after SIGKILL for `run`, its lease is waited out', TIMEOUT, async () => {
  const { running, overlaps } = await start('killed', '')
  const since = performance.now()
  running.child.kill('SIGKILL')
  expect(await overlaps).toBe(false)
  expect(performance.now() - since).toBeGreaterThan(2_000)
})

test.concurrent.each([
  ['no grace', [], false],
  ['a grace', ['--grace', '3s'], true],
  ['the longest grace', ['--grace', '5s'], true],
])('cut off with %s, a job that does not end is killed', TIMEOUT, async (name, flags, isTidy) => {
  using tunnel = await Tunnel.open(cluster.addressOf('n1'))
  const onTerm = 'sleep 0.5; echo tidy'
  const { running, overlaps } = await start(name, onTerm, '--address', tunnel.address, ...flags)
  void tunnel.silence(TIMEOUT.timeout)
  expect(await overlaps).toBe(false)
  const { code, stdout, stderr } = await running.ended
  expect([code, stdout.includes('tidy')]).toEqual([76, isTidy])
  expect(stderr).toContain('lost')
})

test.concurrent.each([
  ['ends in its own time', 'sleep 1; echo tidy; exit', []],
  ['has a slot', 'sleep 1; echo tidy; exit', ['-n', '--slots', '2']],
  ['does not end', 'sleep 1; echo tidy', []],
])('a revocation waits for a job that %s', TIMEOUT, async (name, onTerm, flags) => {
  const { running, pid, lock, overlaps } = await start(name, onTerm, ...flags)
  const releasing = cluster.holdfast(['release', lock, '--force', '--yes'])
  expect(await overlaps).toBe(false)
  expect(await running.ended).toMatchObject({ code: 76, stdout: `${pid}\ntidy\n` })
  await releasing.ended
})

test.concurrent('the revocation of its session waits for the job, too', TIMEOUT, async () => {
  const { running, pid, overlaps } = await start('session', 'sleep 1; echo tidy')
  const isOwn = ({ resource, granted }) => granted && `${Buffer.from(resource.name)}` === 'session'
  const { node, session } = (await client.locks()).find(isOwn)
  await client.revoke(`${node}/${session}`)
  expect(await overlaps).toBe(false)
  expect(await running.ended).toMatchObject({ code: 76, stdout: `${pid}\ntidy\n` })
})

test.concurrent('a grace does not end a job whose lease is renewed', TIMEOUT, async () => {
  const job = ['run', '--grace', '5s', 'healthy', 'sleep', '12']
  expect(await cluster.holdfast(job).ended).toMatchObject({ code: 0, stderr: '' })
})
