/** Runs Python and its tools for the tests. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { TestContext } from 'vitest'

export const folder = join(import.meta.dirname, '..')
export const variables = { PYTHONPATH: join(folder, 'src'), PYTHONDONTWRITEBYTECODE: '1' }

export function lacks(program: string, words = ['--version']): boolean {
  return spawnSync(program, words).status !== 0
}

/** Resolves with the output of a program, and rejects with it after a failure. */
export async function run(words: string[], env = process.env, cwd = folder): Promise<string> {
  const [program = '', ...rest] = words
  const child = spawn(program, rest, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk
    })
  const [code] = await once(child, 'close')
  if (code !== 0) throw new Error(`${words.join(' ')} ended with ${code}:\n${output}`)
  return output
}

/** Starts a program that has imported the package. It ends with the test. */
export function startPython(text: string, env: NodeJS.ProcessEnv, context: TestContext) {
  const child = spawn('python3', ['-u', '-c', `import time\nfrom holdfast import *\n${text}`], {
    env: { ...env, ...variables },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  context.onTestFinished(() => void child.kill('SIGKILL'))
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return {
    child,
    next: async (): Promise<string> => (await lines.next()).value,
    goOn: () => void child.stdin.write('\n'),
  }
}
