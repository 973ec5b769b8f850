// `pnpm four-languages`: four programs take turns at one counter, while their node is killed.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { startStage } from '@holdfast/cli/internal'

const TURNS = 20
const KILL_AT = 6
const here = (path: string): string => join(import.meta.dirname, path)
const packages = here('../../../../packages')
const build = promisify(execFile)

console.log('Starting three nodes and an agent, and compiling')
await using stage = await startStage()
const { folder } = stage
const agent = await stage.startAgent({ first: 'n1' })
await build('go', ['build', '-buildvcs=false', '-o', join(folder, 'count-go')], { cwd: here('go') })
await build('make', ['-C', join(packages, 'libdlm'), `BUILD=${folder}`])
await build('cc', ['-pthread', '-D_REENTRANT', here('count.c'), '-L.', '-ldlm', '-o', 'count-c'], {
  cwd: folder,
})

const programs = {
  'Node.js': [process.execPath, ...process.execArgv, here('count.ts')],
  Python: ['python3', '-B', here('count.py')],
  Go: [join(folder, 'count-go')],
  C: [join(folder, 'count-c')],
}
const env = {
  ...agent.env,
  PYTHONPATH: join(packages, 'client-python/src'),
  LD_LIBRARY_PATH: folder,
}
const file = join(folder, 'counter')
await writeFile(file, '0')

async function count(language: string, [command = '', ...words]: readonly string[]): Promise<void> {
  const child = spawn(command, [...words, file], { env, stdio: ['ignore', 'pipe', 'inherit'] })
  createInterface({ input: child.stdout }).on('line', (number) => {
    console.log(`${number.padStart(4)}  ${language}`)
    if (Number(number) !== KILL_AT) return
    console.log('kill -9 n1, the node of all four programs')
    void stage.node('n1').kill()
  })
  const [code, signal] = await once(child, 'close')
  if (code !== 0) throw new Error(`the program in ${language} ended with ${signal ?? code}`)
}

// The lock is held here until all four wait for it, so that they begin together.
const gate = await stage.cluster.lockspace('default').acquire('counter')
await Promise.all([
  ...Object.entries(programs).map(([language, words]) => count(language, words)),
  stage.locks('counter', 5).then(() => gate.release()),
])

const total = Number(await readFile(file, 'utf8'))
console.log(`After ${TURNS} turns the counter is ${total}.`)
process.exitCode = total === TURNS ? 0 : 1
