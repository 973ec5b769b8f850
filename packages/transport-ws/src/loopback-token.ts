/**
 * Lets a program find the access token of a node on the same machine. The node writes it to files that only
 * its OS user can read, named after the port or Unix socket. A loopback address alone authenticates nobody:
 * every local user can reach it, and so can every web page in a browser.
 *
 * No single directory exists for login sessions, cron and services alike. So the node writes to every
 * candidate, and a program checks them all. The system cleans such directories at logout or after some days,
 * so the node refreshes its files, and promptly recreates a missing one.
 */
import { createHash } from 'node:crypto'
import { chmodSync, lstatSync, readFileSync } from 'node:fs'
import { access, constants, lstat, mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { tmpdir, uptime } from 'node:os'
import { dirname, join } from 'node:path'
import { isLate, isPoolFull, runOutsidePool } from '@holdfast/transport/internal'
import { socketPathOf } from '@holdfast/transport/internal/sockets'
import { clearInterval, setInterval, timeOfDay } from '@holdfast/transport/timers'

const GROUP_AND_OTHERS = 0o077
/** How often the node checks that its files still exist. */
const CHECK_MS = 2_000
/** After this many checks (ten minutes) the node also rewrites the existing files. */
const CHECKS_PER_REFRESH = 300

/**
 * Publishes the token for clients of this port, or of the Unix socket at this path. Resolves with a function
 * that removes it. Rejects when no directory could be used.
 */
export function publishLoopbackToken(
  port: number | string,
  token: string,
): Promise<() => Promise<void>> {
  return publish(tokenFile(port), token, 'the token')
}

/** Publishes a description of the node on this port, in the same way as its token. */
export function publishNodeFile(port: number, text: string): Promise<() => Promise<void>> {
  return publish(`${port}.node`, text, 'the address')
}

/** The descriptions that nodes of this user have published. A killed node leaves its file behind. */
export async function readNodeFiles(): Promise<readonly string[]> {
  const listed = await Promise.all(tokenFolders().map((folder) => readdir(folder).catch(() => [])))
  const texts: string[] = []
  for (const name of new Set(listed.flat())) {
    const found = name.endsWith('.node') ? readNewest(name) : undefined
    if (found !== undefined) texts.push(found.text)
  }
  return texts
}

async function publish(name: string, text: string, what: string): Promise<() => Promise<void>> {
  assertAny(await writeAll(name, text), what)
  let writing: Promise<unknown> = Promise.resolve()
  let checks = 0
  const timer = setInterval(() => {
    checks += 1
    const renew = checks % CHECKS_PER_REFRESH === 0 ? writeAll : writeMissing
    writing = writing.then(() => renew(name, text))
  }, CHECK_MS).unref()
  return async () => {
    clearInterval(timer)
    await writing
    await Promise.all(tokenFolders().map((folder) => withdraw(join(folder, name), text)))
  }
}

/** The token that a node of this user left for the address; `undefined` when there is none. */
export async function readLoopbackToken(
  address: string,
  isOfCustomTransport = false,
): Promise<string | undefined> {
  const port = isOfCustomTransport ? address : (socketPathOf(address) ?? loopbackPort(address))
  if (port === undefined) return undefined
  const opened = openFolders()
  const isStuck = (await isLate(opened, LATE_MS.folders)) && (await isPoolFull(LATE_MS.pool))
  await (isStuck ? Promise.race([opened, openFoldersOutsidePool()]) : opened)
  return readNewest(tokenFile(port))?.text
}

const LATE_MS = { folders: 50, pool: 250 }
let opening: Promise<void> | undefined

/**
 * Resolves when the folders have answered, so that no synchronous read stops this thread on a hung file system. All
 * callers share one call at a time, or they would fill the pool themselves.
 */
function openFolders(): Promise<void> {
  opening ??= (async () => {
    // Unlike `stat` this passes the caches. Unlike `readdir` it takes no arena of `malloc`, for which `ulimit -v` may lack room.
    for (const folder of tokenFolders())
      await open(folder, constants.O_DIRECTORY)
        .then((handle) => handle.close())
        .catch(() => undefined)
    opening = undefined
  })()
  return opening
}

function openFoldersOutsidePool(): Promise<unknown> {
  const folders = JSON.stringify(tokenFolders())
  return runOutsidePool(`for (const folder of ${folders}) fs.readdir(folder, () => {})`)
}

/** `mark`: the listener has saved sessions. `alive`: it runs, and may have others. */
type MarkKind = 'mark' | 'alive'

/**
 * Writes or removes a restart file for the next listener on this port. Rejects when it cannot be written to
 * any directory.
 */
export async function markLoopbackPort(
  port: number,
  isMarked: boolean,
  kind: MarkKind = 'mark',
): Promise<void> {
  const name = restartFile(port, kind)
  if (isMarked) assertAny(await writeAll(name, `${uptime()}`), 'a mark for the next start')
  else await Promise.allSettled(tokenFolders().map((folder) => rm(join(folder, name))))
}

/**
 * The age of the port's last restart file in ms, measured by system uptime. `undefined` when there is none from
 * this boot.
 */
export async function loopbackMarkAgeMs(
  port: number,
  kind: MarkKind = 'mark',
): Promise<number | undefined> {
  const ageMs = 1_000 * (uptime() - Number(readNewest(restartFile(port, kind))?.text))
  return ageMs >= 0 ? ageMs : undefined
}

/**
 * How far back restart files could have been preserved here, in ms. A new container starts with fresh directories,
 * and so lacks its predecessor's restart files. Infinite when no directory is writable.
 */
export async function loopbackMarksKeptMs(): Promise<number> {
  const results = await Promise.allSettled(tokenFolders().map(ageOfParent))
  const ages = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  return ages.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...ages)
}

/**
 * A container copies a directory up from its image on the first write. Only then does its birth time show the
 * container's age.
 */
async function ageOfParent(folder: string): Promise<number> {
  await makePrivate(folder)
  await access(folder, constants.W_OK)
  return timeOfDay() - (await stat(dirname(folder))).birthtimeMs
}

/** Synchronous, because a failover may need the token of a new node while the program has filled libuv's pool, or seldom yields. */
function readNewest(name: string): Found | undefined {
  const found = tokenFolders().map((folder) => read(folder, name))
  // A killed node may have left an older token in a directory that the current node does not use.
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

/** The directories that may contain tokens. */
export function tokenFolders(): readonly string[] {
  const uid = userId()
  // Windows has no uids. Only its temporary directory is private: any user can create `\tmp` or `\run`.
  if (uid < 0) return [join(tmpdir(), 'holdfast')]
  const ofSession = process.env['XDG_RUNTIME_DIR'] || `/run/user/${uid}`
  const folders = [ofSession, `/run/user/${uid}`].map((folder) => join(folder, 'holdfast'))
  const temporary = [tmpdir(), '/tmp'].map((folder) => join(folder, `holdfast-${uid}`))
  return [...new Set([...folders, ...temporary])]
}

const tokenFile = (port: number | string): string =>
  `${typeof port === 'number' ? port : createHash('sha256').update(port).digest('hex')}.token`
const restartFile = (port: number, kind: MarkKind): string => `${port}.${kind}`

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
  // Not recursive: the parent belongs to the system, and where it is missing the token is not needed.
  await mkdir(folder, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error
  })
  assertPrivate(folder)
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
  const left = await Promise.try(readSmall, path).catch(() => undefined)
  if (left?.text === token) await rm(path, { force: true })
}

interface Found {
  readonly text: string
  readonly writtenAt: number
}

function read(folder: string, name: string): Found | undefined {
  const path = join(folder, name)
  try {
    assertPrivate(folder)
    assertPrivate(path)
    return readSmall(path)
  } catch (error) {
    // Deno names the permission that the program lacks.
    if ((error as Error).name === 'NotCapable') throw error
    // No node of this user left a token here.
    return undefined
  }
}

const FILE_BYTES_MAX = 64 * 1_024

/** Ignores large files and pipes, which no node writes. */
function readSmall(path: string): Found | undefined {
  const found = lstatSync(path)
  if (!found.isFile() || found.size > FILE_BYTES_MAX) return undefined
  return { text: readFileSync(path, 'utf8').trim(), writtenAt: found.mtimeMs }
}

/** The temporary directory is world-writable, so another user may have created this path first. */
function assertPrivate(path: string): void {
  const uid = userId()
  const found = lstatSync(path)
  if (found.isSymbolicLink() || (uid >= 0 && found.uid !== uid)) {
    throw new Error(`${path} belongs to another user; remove it`)
  }
  if (uid >= 0 && (found.mode & GROUP_AND_OTHERS) !== 0) {
    if (found.isDirectory()) chmodSync(path, 0o700)
    else throw new Error(`${path} can be read by others; remove it`)
  }
}

/** -1 on Windows. `userInfo` would throw for a user without a name, as in many containers. */
function userId(): number {
  return process.geteuid?.() ?? -1
}
