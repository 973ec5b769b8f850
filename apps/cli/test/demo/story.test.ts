// @module-tag extended
import { expect, test } from 'vitest'
import { isRunning, type Running, startCommand } from '../support/running.ts'

interface Playing extends Running {
  /** The processes that the story said it started. */
  pids(): readonly number[]
}

function play(...flags: string[]): Playing {
  const story = startCommand(['demo', ...flags])
  const pids = () => [...story.stdout().matchAll(/process (\d+)/g)].map(([, pid]) => Number(pid))
  return { ...story, pids }
}

test('the story plays to its end, every check holds, and no process is left', async () => {
  const { ended, stdout, pids } = play('--once', '--port', '17400')
  const { code } = await ended
  expect(stdout()).toContain('every confirmed line is in the file')
  expect(stdout()).not.toContain('✗')
  expect(code).toBe(0)
  // Plain lines where nobody watches: no colour, nothing redrawn.
  expect(stdout()).not.toContain('\u001b')
  expect(pids().length).toBeGreaterThanOrEqual(9)
  expect(pids().filter(isRunning)).toEqual([])
})

test('Ctrl-C ends the story and everything in it', async () => {
  const { child, ended, pids, said } = play('--port', '17500')
  await said('the first lock is granted')
  child.kill('SIGINT')
  expect((await ended).code).toBe(0)
  expect(pids().length).toBe(8)
  expect(pids().filter(isRunning)).toEqual([])
})

test('a story that is killed leaves no process behind', async () => {
  const { child, ended, pids, said } = play('--port', '17600')
  await said('the first lock is granted')
  child.kill('SIGKILL')
  await ended
  expect(pids().length).toBe(8)
  await expect.poll(() => pids().filter(isRunning)).toEqual([])
})
