import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished } from 'vitest'

export interface O2dlmShell {
  readonly pid: number
  /** Resolves with the answer to one order of `o2dlm-shell.c`. */
  ask(order: string): Promise<string>
  /** Ends the input. Resolves with the last answer and the exit code. */
  leave(): Promise<[string, number]>
}

/** Starts the program of that build folder. It ends with the test. */
export async function startO2dlmShell(
  built: string,
  env: NodeJS.ProcessEnv,
  domain: string,
): Promise<O2dlmShell> {
  const child = spawn(join(built, 'o2dlm-shell'), [domain], {
    env,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const exit = once(child, 'exit')
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const next = async (): Promise<string> => (await lines.next()).value ?? 'the program has ended'
  expect(await next()).toBe('joined')
  return {
    pid: child.pid as number,
    ask(order) {
      child.stdin.write(`${order}\n`)
      return next()
    },
    async leave() {
      child.stdin.end()
      return [await next(), (await exit)[0]]
    },
  }
}
