/**
 * The scripts `prepare` and `prepack` of the root. For an install from git, npm runs the first and pnpm the second.
 * `prepare` also runs after each install inside a checkout, where it must build nothing.
 */
import { lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { buildRootPackage, CHECKOUT } from './root-package.mjs'

const { env } = process
// Only npm sets this variable, and only for a package that somebody installs or packs.
const resolved = env.npm_package_resolved
// Before npm packs its clone, it runs a second npm there. That one comes here too.
const isSecondNpm = resolved === 'null' && env._PACOTE_NO_PREPARE_ !== undefined

if (env.npm_lifecycle_event === 'prepack' || (resolved !== undefined && !isSecondNpm)) {
  await buildRootPackage()
}
if (isSecondNpm && env.npm_config_global === 'true') replaceLinkToClone()

/**
 * The second npm inherits `--global`, so it puts a link to the clone where the package belongs.
 * The first npm would then unpack the package into that clone, and delete it.
 * @type {() => void}
 */
function replaceLinkToClone() {
  const modules = process.platform === 'win32' ? 'node_modules' : 'lib/node_modules'
  const place = join(env.npm_config_global_prefix, modules, 'holdfast')
  const isLink = lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink()
  if (!isLink || realpathSync(place) !== realpathSync(CHECKOUT)) return
  unlinkSync(place)
  mkdirSync(place)
}
