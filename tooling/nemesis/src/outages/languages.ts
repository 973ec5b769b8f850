/** The holders that are no Node.js programs. Each takes the name of its lock as the last argument. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { LOCKSPACE } from '../processes/access-file.ts'

const REPOSITORY = join(import.meta.dirname, '../../../..')
const source = (name: string): string => join(import.meta.dirname, 'programs', name)
const packageOf = (name: string): string => join(REPOSITORY, 'packages', name)

export const NODE: readonly string[] = [process.execPath, ...process.execArgv]
/** A command for `holdfast run` and `etcdctl lock`, which takes the name, too. */
export const SAY_HELD = 'while echo held $0 $(date +%s%3N); do sleep 0.2; done'

export const LANGUAGES: Readonly<Record<string, readonly string[]>> = {
  python: [
    ...['env', `PYTHONPATH=${packageOf('client-python/src')}`],
    ...['python3', '-B', source('holder.py'), LOCKSPACE],
  ],
  go: ['go-holder', LOCKSPACE],
  c: ['c-holder', LOCKSPACE],
  run: ['sh', '-c', `exec holdfast run --space ${LOCKSPACE} $0 sh -c '${SAY_HELD}' $0`],
}

/** Puts the compiled holders and the command `holdfast` into a folder, and that on the `PATH`. */
export function installLanguages(folder: string): void {
  const cli = [...NODE, join(REPOSITORY, 'apps/cli/src/main.ts')].map((word) => `'${word}'`)
  writeFileSync(join(folder, 'holdfast'), `#!/bin/sh\nexec ${cli.join(' ')} "$@"\n`, {
    mode: 0o700,
  })
  const go = ['build', '-o', join(folder, 'go-holder'), source('holder.go')]
  execFileSync('go', go, { cwd: packageOf('client-go') })
  const library = join(folder, 'libdlm_lt.so.3')
  execFileSync('make', ['-C', packageOf('libdlm'), `BUILD=${folder}`, 'CFLAGS=', library])
  const output = ['-o', join(folder, 'c-holder'), `-Wl,-rpath,${folder}`]
  execFileSync('cc', [source('holder.c'), library, ...output])
  process.env['PATH'] = `${folder}:${process.env['PATH']}`
}
