/** Builds and runs Spin's verifier. It takes its parameters from the environment, so one build serves all searches. */
import { spawnSync } from 'node:child_process'
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Parameters } from './model.ts'

const DEPTH_MAX = 10_000
const MEMORY_MAX_MB = 2_000

export function missingPrograms(): readonly string[] {
  return ['spin', 'cc'].filter((program) => spawnSync(program, ['-V']).error !== undefined)
}

/** Builds the verifier of the model in `source` in the directory `cwd`. */
export function build(source: string, names: readonly string[], cwd: string): void {
  cpSync(source, cwd, { recursive: true })
  const lines = [
    ...names.map((name) => `hidden byte ${name};`),
    '#define reach(goal, condition) assert(!(goal && (condition)))',
    'inline readParameters() { c_code {',
    ...names.map((name) => `${name} = atoi(getenv("${name}"));`),
    '} }\n',
  ]
  writeFileSync(join(cwd, 'parameters.pml'), lines.join('\n'))
  compile('spin', ['-Pcc -E -x c', '-a', 'model.pml'], cwd)
  compile('cc', ['-O2', '-w', '-DSAFETY', `-DMEMLIM=${MEMORY_MAX_MB}`, '-o', 'pan', 'pan.c'], cwd)
}

export function search(cwd: string, parameters: Parameters): string {
  return runVerifier(cwd, parameters, ['-n', '-w22', `-m${DEPTH_MAX}`])
}

/** What the model prints on the run that the last search has found. */
export function replay(cwd: string, parameters: Parameters): string {
  return runVerifier(cwd, parameters, ['-r', '-S']).replace(/^(pan|spin):.*/ms, '')
}

function compile(program: string, args: readonly string[], cwd: string): void {
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, encoding: 'utf8' })
  if (status !== 0) throw new Error(`${program} cannot compile the model:\n${stdout}${stderr}`)
}

function runVerifier(cwd: string, parameters: Parameters, args: readonly string[]): string {
  const env = Object.fromEntries(Object.entries(parameters).map(([name, n]) => [name, `${n}`]))
  const pan = join(cwd, 'pan')
  const { error, stdout, stderr } = spawnSync(pan, args, { cwd, env, encoding: 'utf8' })
  if (error !== undefined) throw error
  return stdout + stderr
}
