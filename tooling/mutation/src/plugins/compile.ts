import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type Checker, type CheckResult, CheckStatus } from '@stryker-mutator/api/check'
import type { Mutant } from '@stryker-mutator/api/core'
import { declareClassPlugin, PluginKind } from '@stryker-mutator/api/plugin'
import { replaceIn } from '../results/report.ts'

/** Unused names and dead code: whoever deletes a rule deletes these with it. */
const tidiness = ['TS1313', 'TS6133', 'TS6192', 'TS6196', 'TS7027']

/**
 * Leaves out the changes that the compiler refuses, because no programmer can make them by mistake. A guard
 * that only tells the compiler that a value exists needs no test. All are compiled at once, each as a copy of
 * its file beside the others.
 */
class Compiler implements Checker {
  init(): Promise<void> {
    return Promise.resolve()
  }

  group(mutants: readonly Mutant[]): Promise<string[][]> {
    return Promise.resolve(mutants.length === 0 ? [] : [mutants.map(({ id }) => id)])
  }

  check(mutants: readonly Mutant[]): Promise<Record<string, CheckResult>> {
    const [folder = ''] = /^.*?packages\/[^/]+/.exec(mutants[0]?.fileName ?? '') ?? []
    const refused = refusedMutants(folder, mutants)
    const results = mutants.map(({ id }): [string, CheckResult] => {
      const reason = refused.get(id)
      if (reason === undefined) return [id, { status: CheckStatus.Passed }]
      return [id, { status: CheckStatus.CompileError, reason }]
    })
    return Promise.resolve(Object.fromEntries(results))
  }
}

function refusedMutants(folder: string, mutants: readonly Mutant[]): ReadonlyMap<string, string> {
  const copy = join(folder, '.mutants')
  rmSync(copy, { recursive: true, force: true })
  try {
    cpSync(join(folder, 'src'), join(copy, 'src'), { recursive: true })
    for (const { id, fileName, location, replacement } of mutants) {
      const name = relative(folder, fileName).replace(/\.ts$/, `.${id}.ts`)
      const source = readFileSync(fileName, 'utf8')
      writeFileSync(join(copy, name), replaceIn(source, location, replacement))
    }
    const config = { extends: '../tsconfig.json', include: ['src'] }
    writeFileSync(join(copy, 'tsconfig.json'), JSON.stringify(config))
    return faultsOf(copy)
  } finally {
    rmSync(copy, { recursive: true, force: true })
  }
}

/** The first fault of each mutant that has one, by its number. */
function faultsOf(folder: string): ReadonlyMap<string, string> {
  const args = ['-p', folder, '--noEmit', '--pretty', 'false']
  const { stdout } = spawnSync('node_modules/.bin/tsc', args, { encoding: 'utf8', maxBuffer: 1e9 })
  const faults = new Map<string, string>()
  for (const [, id = '', code = ''] of stdout.matchAll(/\.(\d+)\.ts\(\d+,\d+\): error (TS\d+)/g)) {
    if (!tidiness.includes(code) && !faults.has(id)) faults.set(id, code)
  }
  return faults
}

export const strykerPlugins = [declareClassPlugin(PluginKind.Checker, 'compiler', Compiler)]
