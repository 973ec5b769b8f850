/** A program that takes a lock, and runs short of something. When the file `go` exists, it tells whether it has the lock. */
import { execFileSync } from 'node:child_process'
import { closeSync, existsSync, open, openSync, rmSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'

const { address, token, name, options, ...has } = JSON.parse(process.argv[2] ?? '')
writeFileSync('token', token)
const cluster = await connect(address, {
  token: () => readFile('token', 'utf8'),
  sessionTimeoutMs: 0,
  ...options,
})
const space = cluster.lockspace('s')

const warned = new Promise((resolve) => process.once('warning', resolve))
const descriptors: number[] = []
try {
  while (has.noDescriptors) descriptors.push(openSync('/dev/null', 'r'))
} catch {
  // The limit is reached.
}
const lock = await space.acquire(name)
if (has.noDescriptors) {
  await warned
  for (const descriptor of descriptors) closeSync(descriptor)
  await delay(4_000)
}
for (const file of has.removed ?? []) rmSync(file)
if (has.fullPool) {
  // Each call waits in the pool for a writer.
  execFileSync('mkfifo', ['pipe'])
  for (let thread = 0; thread < 8; thread += 1) open('pipe', 'r', () => undefined)
}

process.stdout.write('ready\n')
const never = new Int32Array(new SharedArrayBuffer(4))
while (!existsSync('go') && lock.held) {
  if (has.runningLoop) await delay(50)
  else Atomics.wait(never, 0, 0, has.stepMs ?? 50)
  if (has.stepMs) await delay(2)
}
// This needs a node, which the program may know only from its thread.
if (lock.held) await space.acquire(`${name}/later`, { timeoutMs: 20_000 })
process.stdout.write(`held ${lock.held}\n`)
