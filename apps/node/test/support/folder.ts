import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'

/** An empty folder that is removed when the present test has finished. A concurrent test passes its context. */
export async function folderOfTest(context = { onTestFinished }): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-test-'))
  context.onTestFinished(() => rm(folder, { recursive: true }))
  return folder
}
