/** Turns files of the repository into pages of the site, and resolves their links. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'

export const ROOT = join(import.meta.dirname, '../../..')

const IMAGE = /\.(png|svg)$/
const NOT_SOURCE = /^(\..*|node_modules|dist|build|coverage|__pycache__)$/
/** Code is matched too, so that what looks like a link inside it is skipped. */
const CODE_OR_LINK = /(`+).*?\1|\]\((?![a-z]+:)([^)#\s]*)(?:#([^)\s]*))?\)/gs

export const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

/** These pages and all that they link to, by path in the site. Throws on a link to a missing file. */
export function collect(pages: readonly string[]): Map<string, string | Buffer> {
  const files = new Map<string, string | Buffer>()
  const pending = new Set(pages)
  for (const path of pending) {
    if (IMAGE.test(path)) files.set(path, readFileSync(join(ROOT, path)))
    else files.set(pageOf(path), resolveLinks(path, markdownOf(path), pending))
  }
  return files
}

/** The suffix keeps `x.html` from being fetched as HTML, and a directory `x` apart from `x.md`. */
function pageOf(path: string): string {
  return path.endsWith('.md') ? path : `${path}.source.md`
}

/** Source files and directories become pages too, because there is no forge to link to. */
function markdownOf(path: string): string {
  if (path.endsWith('.md')) return read(path)
  const title = `# \`${path}\`\n\n`
  if (statSync(join(ROOT, path)).isDirectory()) {
    const names = readdirSync(join(ROOT, path)).filter((name) => !NOT_SOURCE.test(name))
    return title + names.map((name) => `- [${name}](${posix.basename(path)}/${name})\n`).join('')
  }
  const fence = '`'.repeat(8)
  return `${title}${fence}${posix.extname(path).slice(1)}\n${read(path).trimEnd()}\n${fence}\n`
}

/** Makes the page's links absolute, and adds their targets to `targets`. */
function resolveLinks(page: string, text: string, targets: Set<string>): string {
  return text.replace(CODE_OR_LINK, (match, code, link: string, anchor?: string) => {
    if (code !== undefined) return match
    const target = link === '' ? page : posix.join(posix.dirname(page), link).replace(/\/$/, '')
    targets.add(target)
    if (IMAGE.test(target)) return match
    // Docsify puts `_` before an id that starts with a digit.
    return `](/${pageOf(target)}${anchor ? `?id=${anchor.replace(/^\d/, '_$&')}` : ''})`
  })
}
