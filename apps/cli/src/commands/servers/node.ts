import { stat } from 'node:fs/promises'
import { readPath } from '@holdfast/driver/internal'
import { runDaemon } from '@holdfast/node/internal/daemon'
import { readConfiguration } from '@holdfast/node/internal/settings'
import { readVariables } from '@holdfast/primitives/internal'
import { usageError } from '../../io/exit-code.ts'
import { readGivenFile } from '../../io/file-argument.ts'
import { warnOn } from '../../io/warning.ts'

const warn = warnOn(false)

/** Runs one node. Resolves with the exit code when it has stopped. */
export async function node(
  flags: Readonly<Record<string, string | boolean | undefined>>,
): Promise<number> {
  const { config, endWithStdin, ...others } = flags
  const typed = typeof config === 'string' ? config : readVariables(process.env)['HOLDFAST_CONFIG']
  const path = typed === undefined ? undefined : readPath(typed)
  const read = readConfiguration({
    flags: Object.fromEntries(Object.entries(others).map(([key, value]) => [key, textOf(value)])),
    environment: process.env,
    ...(path === undefined ? {} : { file: { name: path, text: await readConfigFile(path) } }),
  })
  if (!read.ok)
    throw usageError(read.faults.map((fault, at) => (at === 0 ? fault : `holdfast: ${fault}`)))
  for (const warning of read.warnings ?? []) warn(warning)
  return runDaemon({ settings: read.settings, endWithStdin: endWithStdin === true })
}

const CONFIG_BYTES_MAX = 256 * 1_024
const OTHERS_READ = 0o004
const OTHERS_WRITE = 0o002

/** Only warns of a file that is open to all users, because containers often get their secrets with mode 644. */
async function readConfigFile(path: string): Promise<string> {
  const text = await readGivenFile('the configuration', path, CONFIG_BYTES_MAX)
  const mode = process.platform === 'win32' ? 0 : (await stat(path)).mode
  const rights = [
    ...(mode & OTHERS_READ && /(client|peer)[ _-]?Token\s*"|:\/\/[^\s"/]*:[^\s"]*@/i.test(text)
      ? ['read the token in']
      : []),
    ...(mode & OTHERS_WRITE ? ['change'] : []),
  ]
  for (const right of rights) {
    warn(`every user can ${right} ${path}; to help: chmod o-rw ${path}`)
  }
  return text
}

/** Converts a boolean flag to a string, so that its presence reads as `true`. */
function textOf(value: string | boolean | undefined): string | undefined {
  return typeof value === 'boolean' ? String(value) : value
}
