/** `pnpm release:version [CHECKOUT]` turns the waiting changesets into the next version, and a section of the changelog. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { CHECKOUT } from '../pack/root-package.mjs'
import {
  addToChangelog,
  CHANGELOG,
  updateFollowers,
  versionOf,
  waitingChanges,
} from './versions.ts'

const [checkout = CHECKOUT] = process.argv.slice(2)
const changes = waitingChanges(checkout)
if (changes.length === 0) {
  console.error('No changeset waits for a version. Write one with `pnpm changeset`.')
  process.exit(1)
}
const changesets = join(CHECKOUT, 'node_modules/@changesets/cli/bin.js')
execFileSync(process.execPath, [changesets, 'version'], { cwd: checkout, stdio: 'inherit' })
updateFollowers(checkout)
addToChangelog(checkout, changes)
console.log(`The version is ${versionOf(checkout)}. Read ${CHANGELOG} as a user, and commit.`)
