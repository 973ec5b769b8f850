import { randomBytes } from 'node:crypto'
import { open, rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { readTextFile } from '@holdfast/driver'
import { NodeError } from '../options/errors.ts'

export function clientTokenPath(dataDir: string): string {
  return join(dataDir, 'client-token')
}

/**
 * The client token of a data folder. The first start creates it, readable by its user only. Call this when the
 * folder belongs to this process. Rejects with `NodeError`.
 */
export async function keepClientToken(dataDir: string | undefined): Promise<string> {
  const fresh = randomBytes(24).toString('base64url')
  if (dataDir === undefined) return fresh
  const path = clientTokenPath(dataDir)
  const kept = await inFolder(path, () => readKept(path))
  if (kept === '') {
    await inFolder(path, () => writeFresh(path, fresh))
    return fresh
  }
  if (kept.length >= 16) return kept
  const detail = `${path} holds no token; remove it and start again`
  throw new NodeError(detail, { code: 'store-unusable' })
}

/** Returns an empty text when there is no token. */
async function readKept(path: string): Promise<string> {
  try {
    return (await readTextFile(path)).trim()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw error
  }
}

/** Writes a draft and renames it. If a start is killed in between, the next start writes the draft again. */
async function writeFresh(path: string, token: string): Promise<void> {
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

async function inFolder<Value>(path: string, task: () => Promise<Value>): Promise<Value> {
  try {
    return await task()
  } catch (cause) {
    const detail = cause instanceof Error ? cause.message : String(cause)
    throw new NodeError(`${path}: ${detail}`, { code: 'store-unusable', cause })
  }
}
