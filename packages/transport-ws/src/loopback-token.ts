/**
 * Lets a program find the token of a node on the same machine. The node leaves the token in files that only its
 * user can read, named by the port or the Unix socket. The loopback address alone proves nothing: every user of the machine can
 * reach it, and so can every web page in a browser.
 *
 * No single folder exists for a login session, for cron and for a service alike. So the node leaves the token
 * in every folder that it finds, and a program looks into all of them. The system empties such folders at a
 * logout or after some days, so the node keeps its files young, and soon replaces a missing one.
 */
import { createHash } from 'node:crypto'
import {
  access,
  chmod,
  constants,
  lstat,
  mkdir,
  open,
  readFile,
  rename,
  rm,
  stat,
} from 'node:fs/promises'
import { tmpdir, uptime } from 'node:os'
import { dirname, join } from 'node:path'
import { socketPathOf } from '@holdfast/transport/internal/sockets'
import { clearInterval, setInterval, timeOfDay } from '@holdfast/transport/timers'

const GROUP_AND_OTHERS = 0o077
/** How often the node looks whether its files are still there. */
const LOOK_MS = 2_000
/** After this many looks (ten minutes) the node also writes the files that are there. */
const LOOKS_UNTIL_OLD = 300

/**
 * Leaves the token for clients of this port, or of the Unix socket at this path. Resolves with a function that removes it. Rejects when no folder
 * could be used.
 */
export async function publishLoopbackToken(
  port: number | string,
  token: string,
): Promise<() => Promise<void>> {
  assertAny(await writeAll(tokenFile(port), token), 'the token')
  let writing: Promise<unknown> = Promise.resolve()
  let looks = 0
  const timer = setInterval(() => {
    looks += 1
    const renew = looks % LOOKS_UNTIL_OLD === 0 ? writeAll : writeMissing
    writing = writing.then(() => renew(tokenFile(port), token))
  }, LOOK_MS).unref()
  return async () => {
    clearInterval(timer)
    await writing
    await Promise.all(
      tokenFolders().map((folder) => withdraw(join(folder, tokenFile(port)), token)),
    )
  }
}

/** The token that a node of this user left for the address; `undefined` when there is none. */
export async function readLoopbackToken(address: string): Promise<string | undefined> {
  const port = socketPathOf(address) ?? loopbackPort(address)
  return port === undefined ? undefined : (await readNewest(tokenFile(port)))?.text
}

/** Leaves a mark for the next listener on this port, or removes it. Rejects when no folder takes the mark. */
export async function markLoopbackPort(port: number, isMarked: boolean): Promise<void> {
  const name = markFile(port)
  if (isMarked) assertAny(await writeAll(name, `${uptime()}`), 'a mark for the next start')
  else await Promise.allSettled(tokenFolders().map((folder) => rm(join(folder, name))))
}

/** The age of the port's last mark in ms, by the time since the boot. `undefined` when this boot has left none. */
export async function loopbackMarkAgeMs(port: number): Promise<number | undefined> {
  const ageMs = 1_000 * (uptime() - Number((await readNewest(markFile(port)))?.text))
  return ageMs >= 0 ? ageMs : undefined
}

/**
 * For how long a mark could have lain here, in ms. A new container begins with new folders, so it cannot have the marks
 * of the one before. Infinite when no folder takes marks.
 */
export async function loopbackMarksKeptMs(): Promise<number> {
  const results = await Promise.allSettled(tokenFolders().map(ageOfPlace))
  const ages = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  return ages.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...ages)
}

/** A container copies a folder of its image at the first write. Only then the folder shows the age of the container. */
async function ageOfPlace(folder: string): Promise<number> {
  await makePrivate(folder)
  await access(folder, constants.W_OK)
  return timeOfDay() - (await stat(dirname(folder))).birthtimeMs
}

async function readNewest(name: string): Promise<Found | undefined> {
  const found = await Promise.all(tokenFolders().map((folder) => read(folder, name)))
  // A killed node may have left an older token in a folder that the present node does not use.
  const [newest] = found
    .filter((one) => one !== undefined)
    .sort((a, b) => b.writtenAt - a.writtenAt)
  return newest
}

/** The port of an address on this machine; `undefined` for any other address. */
export function loopbackPort(address: string): number | undefined {
  if (!URL.canParse(address)) return undefined
  const { hostname, port, protocol } = new URL(address)
  if (!['127.0.0.1', '[::1]', 'localhost'].includes(hostname)) return undefined
  if (port !== '') return Number(port)
  return protocol === 'wss:' ? 443 : 80
}

/** The folders that may have tokens. */
export function tokenFolders(): readonly string[] {
  const uid = userId()
  // Windows has no user numbers. Only its temporary folder is the user's own: any user can create `\tmp` or `\run`.
  if (uid < 0) return [join(tmpdir(), 'holdfast')]
  const ofSession = process.env['XDG_RUNTIME_DIR'] || `/run/user/${uid}`
  const folders = [ofSession, `/run/user/${uid}`].map((folder) => join(folder, 'holdfast'))
  const temporary = [tmpdir(), '/tmp'].map((folder) => join(folder, `holdfast-${uid}`))
  return [...new Set([...folders, ...temporary])]
}

const tokenFile = (port: number | string): string =>
  `${typeof port === 'number' ? port : createHash('sha256').update(port).digest('hex')}.token`
const markFile = (port: number): string => `${port}.mark`

function writeAll(name: string, text: string): Promise<readonly PromiseSettledResult<void>[]> {
  return Promise.allSettled(tokenFolders().map((folder) => write(folder, name, text)))
}

function writeMissing(name: string, text: string): Promise<unknown> {
  return Promise.allSettled(
    tokenFolders().map((folder) =>
      lstat(join(folder, name)).catch(() => write(folder, name, text)),
    ),
  )
}

function assertAny(results: readonly PromiseSettledResult<void>[], what: string): void {
  if (results.some(({ status }) => status === 'fulfilled')) return
  const reasons = results.map((result) => ('reason' in result ? String(result.reason) : ''))
  throw new Error(`${what} could not be left in any folder: ${reasons.join('; ')}`)
}

async function makePrivate(folder: string): Promise<void> {
  // The folder around it belongs to the system. Where it does not exist, the token is not needed.
  await mkdir(folder, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error
  })
  await assertPrivate(folder)
}

async function write(folder: string, name: string, text: string): Promise<void> {
  await makePrivate(folder)
  const path = join(folder, name)
  const draft = `${path}.${process.pid}`
  await rm(draft, { force: true })
  const file = await open(draft, 'wx', 0o600)
  await file.writeFile(text)
  await file.close()
  await rename(draft, path)
}

async function withdraw(path: string, token: string): Promise<void> {
  // Another node may have taken over the port since then, and its token must stay.
  const left = await readSmall(path).catch(() => undefined)
  if (left?.text === token) await rm(path, { force: true })
}

interface Found {
  readonly text: string
  readonly writtenAt: number
}

async function read(folder: string, name: string): Promise<Found | undefined> {
  const path = join(folder, name)
  try {
    await assertPrivate(folder)
    await assertPrivate(path)
    return await readSmall(path)
  } catch (error) {
    // Deno names the permission that the program lacks.
    if ((error as Error).name === 'NotCapable') throw error
    // No node of this user left a token here.
    return undefined
  }
}

const FILE_BYTES_MAX = 64 * 1_024

/** No node has written a larger file, or a pipe. */
async function readSmall(path: string): Promise<Found | undefined> {
  const found = await lstat(path)
  if (!found.isFile() || found.size > FILE_BYTES_MAX) return undefined
  return { text: (await readFile(path, 'utf8')).trim(), writtenAt: found.mtimeMs }
}

/** Any user may write to the folder for temporary files, so another user may have created this folder first. */
async function assertPrivate(path: string): Promise<void> {
  const uid = userId()
  const found = await lstat(path)
  if (found.isSymbolicLink() || (uid >= 0 && found.uid !== uid)) {
    throw new Error(`${path} belongs to another user; remove it`)
  }
  if (uid >= 0 && (found.mode & GROUP_AND_OTHERS) !== 0) {
    if (found.isDirectory()) await chmod(path, 0o700)
    else throw new Error(`${path} can be read by others; remove it`)
  }
}

/** -1 on Windows. `userInfo` would throw for a user without a name, as in many containers. */
function userId(): number {
  return process.geteuid?.() ?? -1
}
