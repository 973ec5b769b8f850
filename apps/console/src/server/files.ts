/** The files of the page. All come from this package and its dependencies, so the page needs no network. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import module from 'node:module'
import { join } from 'node:path'
import { STYLE } from '../page/style.ts'

export interface File {
  readonly type: string
  readonly text: string
}

/** The modules that the page imports, and their files in their packages. */
const LIBRARIES: Readonly<Record<string, string>> = {
  'lit-html': 'lit-html/lit-html.js',
  'lit-html/directives/repeat.js': 'lit-html/directives/repeat.js',
  uplot: 'uplot/dist/uPlot.esm.js',
  '@dagrejs/dagre': '@dagrejs/dagre/dist/dagre.esm.js',
}
const CHART_STYLE = 'uplot/dist/uPlot.min.css'
const NEEDED_BY_LIBRARIES = ['lit-html/directive.js', 'lit-html/directive-helpers.js']

/** A checkout runs the sources, and a package their compiled form. */
const ENDING = import.meta.url.endsWith('.ts') ? '.ts' : '.js'

const IMPORT_MAP = JSON.stringify({
  imports: Object.fromEntries(Object.entries(LIBRARIES).map(([name, path]) => [name, `./${path}`])),
})

/** The page may run only its own scripts, reach only its own server, and turn no text into markup. */
export const POLICY: string = [
  "default-src 'none'",
  `script-src 'self' 'sha256-${createHash('sha256').update(IMPORT_MAP).digest('base64')}'`,
  "style-src 'self'",
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join('; ')

const DOCUMENT = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Holdfast</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="${CHART_STYLE}">
<link rel="stylesheet" href="style.css">
<script type="importmap">${IMPORT_MAP}</script>
<script type="module" src="page/main${ENDING}"></script>
<body><noscript>The console needs JavaScript.</noscript></body>
</html>
`

/**
 * The files by path. Requests are only looked up in this table, so no untrusted path reaches the file system.
 */
export async function loadFiles(): Promise<ReadonlyMap<string, File>> {
  const files = new Map<string, File>([
    ['', { type: 'text/html', text: DOCUMENT }],
    ['style.css', { type: 'text/css', text: STYLE }],
    [CHART_STYLE, { type: 'text/css', text: await readLibrary(CHART_STYLE) }],
  ])
  for (const path of [...Object.values(LIBRARIES), ...NEEDED_BY_LIBRARIES]) {
    files.set(path, { type: 'text/javascript', text: await readLibrary(path) })
  }
  const folder = new URL('../page/', import.meta.url)
  for (const name of (await readdir(folder)).filter((one) => one.endsWith(ENDING))) {
    const source = await readFile(new URL(name, folder), 'utf8')
    const text = ENDING === '.ts' ? module.stripTypeScriptTypes(source) : source
    files.set(`page/${name}`, { type: 'text/javascript', text })
  }
  return files
}

/** The resolver of Node.js would choose a library's build for servers. */
function readLibrary(path: string): Promise<string> {
  const folders = module.createRequire(import.meta.url).resolve.paths(path) ?? []
  const file = folders.map((folder) => join(folder, path)).find((one) => existsSync(one))
  if (file === undefined) throw new Error(`${path} is missing: install @holdfast/console again`)
  return readFile(file, 'utf8')
}
