/** `pnpm manual` serves the manual. With `--out DIRECTORY` it writes the static files instead. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import getPort from 'get-port'
import { buildSite } from './build.ts'
import { serveSite } from './serve.ts'

const { out } = parseArgs({ options: { out: { type: 'string' } } }).values
const site = buildSite()

if (out === undefined) {
  const port = await getPort({ port: 7700, host: '127.0.0.1' })
  await serveSite(site, port)
  process.stdout.write(`The manual is at http://127.0.0.1:${port}/ until Ctrl-C.\n`)
} else {
  for (const [path, content] of site) {
    mkdirSync(dirname(join(out, path)), { recursive: true })
    writeFileSync(join(out, path), content)
  }
  process.stdout.write(`Wrote ${site.size} files to ${out}.\n`)
}
