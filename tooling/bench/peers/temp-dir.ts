import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const folders = new Set<string>()
process.on('exit', () => {
  for (const folder of folders) removeTempDir(folder)
})

/** Creates a temporary directory, which is removed when the process exits. */
export function makeTempDir(): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-bench-'))
  folders.add(folder)
  return folder
}

export function removeTempDir(folder: string): void {
  folders.delete(folder)
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
}
