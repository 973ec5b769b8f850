import { randomBytes } from 'node:crypto'
import { open, rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { readTextFile } from '@holdfast/driver/internal'
import { messageOf, NodeError } from '../options/errors.ts'

export function randomToken(): string {
  return randomBytes(24).toString('base64url')
}

export function clientTokenPath(dataDir: string): string {
  return join(dataDir, 'client-token')
}

/**
 * Returns the client token in the data directory. The first start creates it, readable only by its owner.
 * Call this while holding the directory's lock. Rejects with `NodeError`.
 */
export async function ensureClientToken(dataDir: string | undefined): Promise<string> {
  const fresh = randomToken()
  if (dataDir === undefined) return fresh
  const path = clientTokenPath(dataDir)
  const stored = await orStoreError(path, () => readStored(path))
  if (stored === '') {
    await orStoreError(path, () => writeToken(path, fresh))
    return fresh
  }
  if (stored.length >= 16) return stored
  const detail = `${path} holds no token; remove it and start again`
  throw new NodeError(detail, { code: 'store-unusable' })
}

/** Returns an empty string if there is no token. */
async function readStored(path: string): Promise<string> {
  try {
    return (await readTextFile(path, { bytesMax: 65_536 })).trim()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw error
  }
}

/** Writes a temporary file and renames it. After a crash in between, the next start overwrites that file. */
async function writeToken(path: string, token: string): Promise<void> {
  const draft = `${path}.draft`
  const file = await open(draft, 'w', 0o600)
  try {
    await file.writeFile(`${token}\n`)
    await file.sync()
  } finally {
    await file.close()
  }
  await rename(draft, path)
  const folder = await open(dirname(path), 'r')
  await folder.sync().finally(() => folder.close())
}

async function orStoreError<Value>(path: string, operation: () => Promise<Value>): Promise<Value> {
  try {
    return await operation()
  } catch (cause) {
    throw new NodeError(`${path}: ${messageOf(cause)}`, { code: 'store-unusable', cause })
  }
}
