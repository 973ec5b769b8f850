// @module-tag slow
import { spawn, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished, test } from 'vitest'
import { startOneNode } from '../support/one-node.ts'

const hasPython = spawnSync('python3', ['--version']).status === 0
const open = await startOneNode()
const command = [
  process.execPath,
  '--conditions=@holdfast/source',
  join(import.meta.dirname, '../../src/main.ts'),
]

/** Runs a program that has imported holdfast.py. Returns a function that resolves with its next line. */
function python(program, env = {}) {
  const head = `import holdfast\nfrom holdfast import *\nholdfast.COMMAND = ${JSON.stringify(command)}`
  const child = spawn('python3', ['-B', '-u', '-c', `${head}\n${program}`], {
    cwd: join(import.meta.dirname, '../../examples'),
    env: { ...process.env, ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  onTestFinished(() => void child.kill())
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return async () => (await lines.next()).value
}

test.skipIf(!hasPython)(
  'holdfast.py locks, waits, and hears of a loss (needs python3)',
  async () => {
    await using other = await open('other')
    const space = other.lockspace('default')
    const busy = await space.acquire('hex:ü')
    const next = python(`
import threading, time
def attempt(name, **options):
    try:
        with lock(name, **options): return 'granted'
    except Exception as error: return type(error).__name__
wrong = [attempt(''), attempt('a', mode='XX'), attempt('a', timeout=-1), attempt('a', label='x' * 65)]
print(attempt('hex:ü', timeout=0), attempt('hex:ü', timeout=0.01), *wrong)

count, tokens = 0, []
def add():
    global count
    for _ in range(10):
        with lock('count') as held:
            seen = count
            time.sleep(0.001)
            count = seen + 1
            tokens.append(held.token)
threads = [threading.Thread(target=add) for _ in range(3)]
[thread.start() for thread in threads], [thread.join() for thread in threads]
print(count, tokens == sorted(set(tokens)))

for _ in ('the lock', 'the session'):
    try:
        with lock('hex:ü', label='from Python') as held:
            print(held.token)
            held.lost.wait()
    except LockLost as error: print(error)
with lock('last') as held:
    holdfast._shell._process.kill()
    print(held.lost.wait())
    held.lost.clear()
`)
    expect(await next()).toBe('LockBusy LockBusy ValueError ValueError ValueError LockError')
    expect(await next()).toBe('30 True')
    const { token } = busy
    await busy.unlock()
    for (const isOfLock of [true, false]) {
      const heard = BigInt(await next())
      const [held] = (await other.locks()).filter(({ label }) => label === 'from Python')
      expect([held.token, heard > token]).toEqual([heard, true])
      await other.revoke(`${held.node}/${held.session}${isOfLock ? `#${held.lock}` : ''}`)
      expect(await next()).toBe("the lock 'hex:ü' is lost")
    }
    expect(await next()).toBe('True')
  },
)

test.skipIf(!hasPython)('holdfast.py says why it reaches no node (needs python3)', async () => {
  const program = "try:\n  with lock('a'): pass\nexcept LockError as error: print(error)"
  const next = python(program, { HOLDFAST_CLIENT_TOKEN: 'not-the-token-of-this-node' })
  expect(await next()).toMatch(/^the lock 'a' was not granted: .*token/)
})
