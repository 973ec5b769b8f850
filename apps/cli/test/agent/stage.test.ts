// @module-tag extended
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { promisify } from 'node:util'
import { expect, test, vi } from 'vitest'
import { startStage } from '../../src/internal.ts'
import { isRunning } from '../support/running.ts'

test('a stage has its own nodes, mends them, and leaves nothing behind', async () => {
  vi.stubEnv('HOLDFAST_CLIENT_TOKEN_FILE', '/no/such/token')
  vi.stubEnv('HOLDFAST_CLUSTER', 'of-the-user')
  vi.stubEnv('HOLDFAST_AGENT', '/no/such/socket')
  await using stage = await startStage()
  expect(stage.env['HOLDFAST_AGENT']).toBeUndefined()
  const { env } = stage.childAgents({ first: 'n2' })
  const { stdout, stderr } = await promisify(execFile)('holdfast', ['status', '--json'], { env })
  expect([JSON.parse(stdout).node, stderr]).toEqual(['n2', ''])

  const before = stage.nodes.map(({ pid }) => pid)
  await stage.node('n1').kill()
  await stage.whole()
  await stage.node('n2').restart()
  const after = stage.nodes.map(({ pid }) => pid as number)
  expect(after.map((pid) => before.includes(pid))).toEqual([false, false, true])
  await stage.cluster.lockspace('default').acquire('x')
  expect(await stage.locks('x')).toMatchObject([{ granted: 'EX' }])

  const program = spawn('sleep', ['600'], { env: stage.env })
  const ended = once(program, 'exit')
  stage.node('n3').stop()
  await stage.close()
  if (process.platform !== 'linux') program.kill()
  await ended
  expect([after.filter(isRunning), existsSync(stage.folder)]).toEqual([[], false])
})
