// @module-tag extended
/** Overload must not feed itself: a late program or node is no reason to lose a lock. All settings are the defaults. */
import { spawn } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Scope } from '../releases/scope.ts'
import { STORES } from '../releases/stores.ts'

const CROWD = join(import.meta.dirname, 'crowd.ts')
const LOOPS_PER_CORE = 4

test.for([1, 4])('200 contending clients in %i processes lose no lock', async (processes) => {
  await using scope = new Scope()
  const place = await STORES.find(({ kind }) => kind === 'voters').start(scope)()
  const nodes = await scope.startNodes(place.nodes)
  for (let loops = 0; loops < LOOPS_PER_CORE * availableParallelism(); loops += 1)
    scope.adopt(spawn('sh', ['-c', 'while :; do :; done']), (loop) => void loop.kill('SIGKILL'))
  const args = [String(200 / processes), '30000', ...nodes.map(({ address }) => address)]
  const crowds = Array.from({ length: processes }, () => scope.start(CROWD, args).ended)
  const results = (await Promise.all(crowds)).map(({ stdout, stderr }) => {
    expect(stdout, stderr).not.toBe('')
    return JSON.parse(stdout)
  })
  const log = nodes.map(({ stdout }) => stdout()).join('')
  const grants = results.reduce((sum, one) => sum + one.grants, 0)
  console.log(`${grants} grants, ${log.split('takes over session').length - 1} failovers`)
  expect(results.flatMap(({ errors }) => errors)).toEqual([])
  expect(grants).toBeGreaterThanOrEqual(200)
})
