/** `pnpm tarballs [folder]` packs each package, and all of them in one as `holdfast.tgz`. */
import { copyFile, mkdir, readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { PNPM, run } from './packages.mjs'
import { CHECKOUT, TARBALLS } from './root-package.mjs'

const folder = resolve(process.env.INIT_CWD ?? '', process.argv[2] ?? TARBALLS)
await mkdir(folder, { recursive: true })
// The script `prepack` packs the other packages on its way.
await run(CHECKOUT, [...PNPM, 'pack', '--out', join(TARBALLS, 'holdfast.tgz')])
for (const file of await readdir(TARBALLS)) {
  if (folder !== TARBALLS) await copyFile(join(TARBALLS, file), join(folder, file))
  console.log(join(folder, file))
}
