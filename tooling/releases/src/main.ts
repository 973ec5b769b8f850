/**
 * `main.ts RELEASE [CHECKOUT]` writes the API snapshot (record) of a release from a built checkout, by
 * default this one. Without arguments it prints the current names.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { entriesOf, HERE, RECORDS } from './checkout/checkout.ts'
import { declaredNames } from './names/declared-names.ts'
import { writeNames } from './names/names.ts'
import { servedNames } from './names/served-names.ts'

const [release, checkout = HERE] = process.argv.slice(2)
const root = resolve(checkout)
const declared = await declaredNames(root)
const names = writeNames({ ...declared, ...(await servedNames(root, declared)) })
if (release === undefined) process.stdout.write(names)
else {
  const { writeTypes } = await import('./declarations/write-types.ts')
  const folder = join(RECORDS, release)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'names.txt'), names)
  writeFileSync(join(folder, 'exports.txt'), writeTypes(entriesOf(root)))
  process.stdout.write(`wrote ${folder}\n`)
}
