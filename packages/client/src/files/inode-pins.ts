/**
 * Prevents the inode of an open file from being reused by a new file, which would appear locked. As with
 * kernel locks, holding a descriptor achieves that: a file system never reuses an open inode.
 *
 * Adding the birth time to the name would not work. Programs of earlier releases would lock a different name,
 * and where Node.js cannot read the birth time it reports the change time.
 */
import { close, fstat, open } from 'node:fs'
import { promisify } from 'node:util'
import { sharedValue } from '../base/copies.ts'
import type { Name } from '../base/name.ts'

/**
 * Linux opens such a descriptor without reading the file. Closing any other kind would end the `fcntl` locks that this
 * process has on the file, such as those of SQLite. Node.js has no constant for it, and other runtimes may drop it.
 */
const O_PATH = 0o10_000_000
const canPin = process.platform === 'linux' && !('Deno' in globalThis || 'Bun' in globalThis)

/** The limit on remembered paths, and on descriptors used for pins. */
const PINS_MAX = 500

interface FileLocation {
  readonly ino: bigint
  readonly path: string | URL
}

/** Closes the descriptor. Call it once. Never rejects. */
type Unpin = () => Promise<void>

/** Where `fileIdentity` has found its latest names. The oldest comes first. */
const locations = sharedValue('fileLocations', new Map<Name, FileLocation>())
/** A program need not close a file that holds nothing. */
const forgotten = new FinalizationRegistry<number>((descriptor) => void unpin(descriptor))
let pins = 0

export function notePath(name: string, location: FileLocation): void {
  if (!canPin) return
  locations.delete(name)
  locations.set(name, location)
  const [oldest = name] = locations.keys()
  if (locations.size > PINS_MAX) locations.delete(oldest)
}

/** Pins the inode for `user`, if the name is from `fileIdentity` and its file is still there. Locks work without a pin, too. */
export async function pinInode(name: Name, user: object): Promise<Unpin | undefined> {
  const location = locations.get(name)
  if (location === undefined || pins >= PINS_MAX) return undefined
  pins += 1
  const descriptor = await promisify(open)(location.path, O_PATH).catch(() => undefined)
  if (descriptor === undefined || (await inodeOf(descriptor)) !== location.ino) {
    await unpin(descriptor)
    return undefined
  }
  const pin = {}
  forgotten.register(user, descriptor, pin)
  return () => {
    forgotten.unregister(pin)
    return unpin(descriptor)
  }
}

async function inodeOf(descriptor: number): Promise<bigint | undefined> {
  return (await promisify(fstat)(descriptor, { bigint: true }).catch(() => undefined))?.ino
}

async function unpin(descriptor: number | undefined): Promise<void> {
  pins -= 1
  if (descriptor !== undefined) await promisify(close)(descriptor).catch(() => undefined)
}
