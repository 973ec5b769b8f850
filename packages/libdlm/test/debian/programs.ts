/** Finds Debian's programs, which `fetch.sh` has unpacked, and builds our libraries for them. */
import { execFile, spawnSync } from 'node:child_process'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

export const run = promisify(execFile)
export const here = import.meta.dirname

const cache = join(here, '../../../../node_modules/.cache/debian')
const find = (pattern: string): string => globSync(join(cache, pattern))[0] ?? ''

export const debian = {
  dlmTool: find('programs/{,usr/}sbin/dlm_tool'),
  lvmlockd: find('programs/{,usr/}sbin/lvmlockd'),
  headers: find('programs/usr/include'),
  /** What the programs need besides libdlm. */
  libraries: find('programs/usr/lib/*-linux-*'),
  /** Debian's own libdlm. */
  original: find('original/usr/lib/*-linux-*'),
}

/** Why the tests cannot run here, or '' if they can. */
export function findObstacle(): string {
  if (!existsSync(cache))
    return "Debian's programs are absent: run packages/libdlm/test/debian/fetch.sh"
  const absent = ['make', 'cc', 'nm', 'readelf'].find(
    (tool) => spawnSync(tool, ['--version']).status !== 0,
  )
  return absent === undefined ? '' : `${absent} is not on the PATH`
}

/** Builds into a folder that no other test uses. */
export async function build(folder: string): Promise<void> {
  await run('make', ['-C', join(here, '../..'), `BUILD=${folder}`])
  const archives = ['libo2dlm.a', 'libcom_err.a'].map((name) => join(debian.libraries, name))
  const compile = (source: string, target: string, more: string[]) =>
    run('cc', [join(here, source), '-o', join(folder, target), ...more])
  await compile('o2dlm-shell.c', 'o2dlm-shell', ['-I', debian.headers, ...archives])
  await compile('device-mapper.c', 'device-mapper.so', ['-shared', '-fPIC'])
}

/** The environment of a program that finds our libraries in that folder. */
export function withLibraries(env: NodeJS.ProcessEnv, folder: string): NodeJS.ProcessEnv {
  return { ...env, LD_LIBRARY_PATH: `${folder}:${debian.libraries}` }
}

/** The files of libdlm that a running process has loaded. */
export function loadedBy(pid: number): string[] {
  const maps = readFileSync(`/proc/${pid}/maps`, 'utf8')
  return [...new Set(maps.match(/\/\S*\/libdlm(_lt)?\.so\S*/g))]
}
