// @module-tag extended
/** Plays the scenarios of the lock engine that kill, freeze and start real nodes. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { availableParallelism } from 'node:os'
import { pipeline } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { describe, expect, test, vi } from 'vitest'
import { launchPlayCluster } from '../support/play-cluster.ts'
import { SOURCE } from '../support/running.ts'
import {
  has,
  playAlone,
  playScenario,
  type Scenario,
  scenarioFolder,
  scenarios,
  usual,
} from './play-scenario.ts'

/** The simulator belongs to the tests of another package, so it runs as a program. */
function liveForms(): readonly Scenario[] {
  const program = fileURLToPath(
    new URL(`${scenarioFolder}/../test/scripts/live-form.ts`, import.meta.url),
  )
  return JSON.parse(execFileSync(process.execPath, [SOURCE, program], { encoding: 'utf8' }))
}

// On two CPUs, the start of one cluster starves the nodes of another until they are evicted.
vi.setConfig({ maxConcurrency: availableParallelism() > 2 ? 2 : 1 })
describe.concurrent('on real nodes', () => {
  const forms = liveForms()
  const isAlone = (one: Scenario): boolean =>
    has(one, /^#! (kill|freeze|leave|start|drain) |: (open-space|purge)/)
  const sharing = forms.filter((one) => !isAlone(one))
  const alone = [...forms.filter(isAlone), ...scenarios.filter((one) => !usual.includes(one))]

  test(`${sharing.length} scenarios that share a cluster`, async () => {
    await using cluster = await launchPlayCluster({ nodes: 5, founders: 4 })
    const played = sharing.map((one) =>
      playScenario(cluster, one).catch((error) => `${one.file}: ${error}`),
    )
    expect((await Promise.all(played)).filter((fault) => fault !== undefined)).toEqual([])
  })
  test.each(alone.map((one) => [one.file, one] as const))('%s', (_file, one) => playAlone(one))

  test('release takes a lock from a program that blocks', async () => {
    await using cluster = await launchPlayCluster({ nodes: 3 })
    const holder = cluster.script(new URL('../support/holder.ts', import.meta.url), [
      'job',
      'EX',
      '600000',
    ])
    await holder.said('held')
    const job = ['--space', 'test', 'job']
    expect((await cluster.holdfast(['release', ...job, '--force', '--yes']).ended).code).toBe(0)
    await holder.said('lost revoked held=false')
    expect((await cluster.holdfast(['run', '-w', '5s', ...job, 'true']).ended).code).toBe(0)
  })

  test('a command behind a tunnel keeps its lock over a crash of the only node', async () => {
    await using cluster = await launchPlayCluster({ nodes: 1 })
    const port = Number(new URL(cluster.addressOf('n1')).port)
    const tunnel = createServer((one) =>
      pipeline(one, connect(port, '127.0.0.1'), one, () => one.destroy()),
    )
    await once(tunnel.listen(0, '127.0.0.1').unref(), 'listening')
    const address = `--address=127.0.0.1:${(tunnel.address() as AddressInfo).port}`
    const running = cluster.holdfast(['run', address, 'job', 'sh', '-c', 'echo begun; read line'])
    await running.said('begun')
    await cluster.restartNode('n1', 'SIGKILL')
    expect((await cluster.holdfast(['run', '-w', '10s', 'job', 'true']).ended).code).toBe(75)
    running.child.stdin?.end('go on\n')
    expect(await running.ended).toMatchObject({ code: 0, stderr: '' })
  })
})
