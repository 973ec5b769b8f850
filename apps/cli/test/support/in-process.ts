/** Runs the `holdfast` command in the process of the test, which saves the start of a process. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { runProgram } from '../../src/program.ts'
import { command } from './running.ts'

const outputs = new AsyncLocalStorage<{ stdout: string; stderr: string }>()

for (const name of ['stdout', 'stderr'] as const) {
  const write = process[name].write.bind(process[name])
  process[name].write = (text, ...rest) => {
    const output = outputs.getStore()
    if (output === undefined) return write(text, ...rest)
    output[name] += text
    return true
  }
}

/** A `run` that gets its lock needs a process of its own: it would take the nodes of the test for its work. */
export async function holdfast(...words: readonly string[]) {
  const output = { stdout: '', stderr: '' }
  const code = await outputs.run(output, () => runProgram(words, command))
  return { code, ...output }
}
