/** An earlier release, from the git history. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const REPOSITORY = join(import.meta.dirname, '../../../..')
export const LAST_RELEASE = 'c677c2c9'

export const hasCommit = (commit: string): boolean =>
  spawnSync('git', ['cat-file', '-e', commit], { cwd: REPOSITORY }).status === 0

/** Installs the commit in a new directory, which the caller removes. */
export function checkOut(commit: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-release-'))
  const line = `git clone --quiet --shared --no-checkout "$0" . && git checkout --quiet ${commit}
    npx -y pnpm@12 install --frozen-lockfile --ignore-scripts`
  execFileSync('sh', ['-ec', line, REPOSITORY], { cwd, stdio: 'pipe' })
  return cwd
}
