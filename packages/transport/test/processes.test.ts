import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import { isPidFree, processState, readProcess } from '../src/processes.ts'

const canBuild = process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0
const poll = (look) => expect.poll(look, { interval: 1, timeout: 60_000 })

test('a process is dead once it is reaped, and a PID that cannot be judged is not', async () => {
  const child = spawn(process.execPath, ['--version'])
  await once(child, 'exit')
  expect([child.pid, process.pid, Number.NaN].map(isPidFree)).toEqual([true, false, false])
})

test('a process lives as long as any of its threads', async ({ skip }) => {
  skip(!canBuild, 'needs cc on Linux')
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-threads-'))
  // The name imitates the fields behind it.
  const program = join(folder.path, 'a) Z 1')
  execFileSync('cc', ['-pthread', '-o', program, join(import.meta.dirname, 'threads.c')])
  for (let seed = 0; seed < 12; seed += 1) await play(program, seed)
})

/** Stops, continues and kills the process, and ends its threads. The model is the list of the living ones. */
async function play(program: string, seed: number): Promise<void> {
  const random = createRandom(`threads ${seed}`)
  const parent = spawn(program, { stdio: Array(6).fill('pipe') })
  const pid = Number(String(await once(parent.stdout, 'data')))
  let living = [3, 4, 5]
  let isStopped = false
  try {
    while (living.length > 0) {
      const step = random.pick(
        isStopped ? ['SIGCONT', 'SIGCONT', 'SIGKILL'] : ['SIGSTOP', ...living],
      )
      if (typeof step === 'number') parent.stdio[step].destroy()
      else process.kill(pid, step)
      living = living.filter((thread) => thread !== step && step !== 'SIGKILL')
      isStopped = step === 'SIGSTOP'
      const letters = living.map(() => (isStopped ? 'T' : 'S'))
      await poll(() => lettersOf(pid)).toEqual(living.includes(3) ? letters : ['Z', ...letters])
      const state = isStopped ? 'stopped' : 'running'
      expect(processState(pid), `seed ${seed}`).toBe(living.length === 0 ? 'dead' : state)
      if (living.length > 0) expect(readdirSync(`${readProcess(pid).folder}/fd`)).toContain('3')
    }
  } finally {
    process.kill(pid, 'SIGKILL')
    parent.kill('SIGKILL')
  }
}

function lettersOf(pid: number): readonly string[] {
  const statusOf = (id: string) => readFileSync(`/proc/${pid}/task/${id}/status`, 'utf8')
  const others = readdirSync(`/proc/${pid}/task`).filter((id) => id !== String(pid))
  return [String(pid), ...others].map((id) => /^State:\t(.)/m.exec(statusOf(id))[1])
}
