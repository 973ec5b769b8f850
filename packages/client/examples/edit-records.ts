import { open } from 'node:fs/promises'
import type { Cluster } from 'holdfast'
import { fileIdentity, fileLocks } from 'holdfast/files'

/** Adds one to the 8 bytes at `start`. Other programs change other records meanwhile. */
export async function addOne(cluster: Cluster, path: string, start: number): Promise<void> {
  await using data = await open(path, 'r+')
  await using file = await fileLocks(cluster).open(await fileIdentity(data))
  await file.lock({ mode: 'write', start, length: 8, timeoutMs: 5_000 })
  const { buffer } = await data.read(Buffer.alloc(8), 0, 8, start)
  buffer.writeBigUint64LE(buffer.readBigUint64LE() + 1n)
  file.signal.throwIfAborted()
  await data.write(buffer, 0, 8, start)
  await data.datasync()
}
