/** `pnpm reference`: regenerates the API reference. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { find, ROOT, readEntries } from './entries.ts'
import { readSurface } from './names.ts'
import { makePages, PAGES } from './pages.ts'

const pages = await makePages(readSurface(readEntries()).names)
for (const old of find(`${PAGES}/!(README).md`)) rmSync(join(ROOT, old))
for (const { path, text } of pages) writeFileSync(join(ROOT, path), text)
