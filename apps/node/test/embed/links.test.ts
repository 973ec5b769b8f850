// @module-tag extended
/** Busy replicas, as real processes, whose programs have locks at each other's nodes. */
import { fork } from 'node:child_process'
import { on } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'

async function startReplicas() {
  const folder = await folderOfTest()
  const replicas = []
  for (const name of ['a', 'b', 'c']) {
    const child = fork(join(import.meta.dirname, 'busy-replica.ts'), [join(folder, 'db'), name], {
      execArgv: ['--conditions=@holdfast/source'],
    })
    onTestFinished(() => void child.kill('SIGKILL'))
    const messages = on(child, 'message', { close: ['exit'] })
    const next = async () => (await messages.next()).value?.[0]
    await next()
    replicas.push({ child, next, run: (...step) => child.send(step) && next() })
  }
  for (const replica of replicas) expect(await replica.run('spread')).toBe('done')
  return { replicas, go: join(folder, 'go') }
}

const ENDS = [
  ['is killed', ({ child }) => child.kill('SIGKILL')],
  ['is frozen', ({ child }) => child.kill('SIGSTOP')],
  ['exits', ({ run }) => run('exit')],
  ['closes', ({ run }) => run('close')],
]

test.for(ENDS)('a running replica keeps its locks when another %s', async ([, end]) => {
  const [a, b, c] = (await startReplicas()).replicas
  await end(b)
  expect(await c.run('lock', 'b')).toHaveLength(30)
  expect(await c.run('countFree', 'a')).toBe(0)
  expect(await a.run('unlock')).toBe('done')
  expect(await c.run('countFree', 'a')).toBe(30)
})

test('a replica keeps its locks through a drain and a resume, and loses all together at its exit', async () => {
  const { replicas, go } = await startReplicas()
  const [a, , c] = replicas
  for (const text of ['drain a', 'resume a']) await c.run('order', text)
  expect(await a.run('lock', 'later')).toHaveLength(30)
  expect([await a.run('countHeld'), await c.run('countFree', 'a')]).toEqual([30, 0])
  const exit = a.run('exitSlowly', go)
  expect(await c.run('lock', 'a')).toHaveLength(30)
  writeFileSync(go, '')
  await exit
  expect(readFileSync(`${go}.held`, 'utf8')).toBe('0')
})

test.for([...ENDS, ['stays', () => delay(5_000)]])(
  'a blocked replica keeps its locks, and delays no other name, when another %s',
  async ([how, end]) => {
    const { replicas, go } = await startReplicas()
    const [a, b, c] = replicas
    await a.run('block', go)
    await end(b)
    expect(await c.run('lock', how === 'stays' ? 'free' : 'b')).toHaveLength(30)
    expect(await c.run('countFree', 'a')).toBe(0)
    writeFileSync(go, '')
    expect(await a.next()).toBe(30)
    expect(await a.run('unlock')).toBe('done')
    expect(await c.run('countFree', 'a')).toBe(30)
  },
)
