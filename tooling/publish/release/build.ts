/** `pnpm release [FOLDER]` builds all that a release consists of, and publishes nothing. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import * as fs from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { CHECKOUT } from '../pack/root-package.mjs'
import { missingFor, OTHER_PARTS } from './other-parts.ts'
import { buildStandalone } from './standalone.ts'
import { CHANGELOG, versionOf, waitingChanges } from './versions.ts'

const DEFAULT_FOLDER = join(CHECKOUT, 'tooling/publish/dist/release')

function refuse(sentence: string): never {
  console.error(sentence)
  process.exit(1)
}

function runScript(script: string, word: string): void {
  const stdio = ['ignore', 'ignore', 'inherit'] as const
  execFileSync(process.execPath, [join(CHECKOUT, script), word], { stdio: [...stdio] })
}

/** Gives a sentence for each part that this machine cannot build. */
function buildOtherParts(folder: string, version: string): readonly string[] {
  return OTHER_PARTS.flatMap((part) => {
    const missing = missingFor(part).join(' and ')
    if (missing !== '') return `NOT BUILT: ${part.name}, because it needs ${missing}.`
    fs.mkdirSync(join(folder, part.name))
    part.build(join(folder, part.name), version)
    return []
  })
}

/** Writes the list that `sha256sum --check` reads, and gives the files. */
function writeChecksums(folder: string): readonly string[] {
  const files = fs
    .readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)))
    .toSorted()
  const lines = files.map((file) => {
    const hash = createHash('sha256').update(fs.readFileSync(join(folder, file)))
    return `${hash.digest('hex')}  ${file}\n`
  })
  fs.writeFileSync(join(folder, 'SHA256SUMS'), lines.join(''))
  return [...files, 'SHA256SUMS']
}

const { positionals } = parseArgs({ allowPositionals: true })
const folder = resolve(process.env['INIT_CWD'] ?? '', positionals[0] ?? DEFAULT_FOLDER)
const version = versionOf(CHECKOUT)
if (waitingChanges(CHECKOUT).length > 0) {
  refuse(`Changesets wait, so this is no longer ${version}. Run \`pnpm release:version\`.`)
}
if (folder === DEFAULT_FOLDER) fs.rmSync(folder, { recursive: true, force: true })
fs.mkdirSync(folder, { recursive: true })
if (fs.readdirSync(folder).length > 0) refuse(`${folder} has files. Name an empty folder.`)

runScript('tooling/publish/pack/tarballs.mjs', join(folder, 'npm'))
const notBuilt = [...buildOtherParts(folder, version), ...buildStandalone(folder, version)]
fs.copyFileSync(join(CHECKOUT, CHANGELOG), join(folder, 'CHANGELOG.md'))
const files = writeChecksums(folder).map((file) => `  ${file}`)
console.log([`Holdfast ${version} is in ${folder}:`, ...files, ...notBuilt].join('\n'))
