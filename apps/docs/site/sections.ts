/** The site's navigation. */
import { globSync } from 'node:fs'
import { posix, sep } from 'node:path'
import { ROOT, read } from './pages.ts'

const CONTENTS = 'apps/docs/README.md'
const SECTIONS = {
  Start: ['README.md', CONTENTS, 'apps/docs/start/*.md'],
  Guides: ['apps/docs/guides/*.md'],
  Operations: ['apps/docs/operations/*.md', 'apps/docs/{SECURITY,CHANGELOG}.md'],
  Reference: ['apps/docs/reference/*.md'],
  Internals: ['apps/docs/internals/*.md'],
  Packages: ['packages/*/README.md', 'apps/!(docs)/README.md'],
  Specifications: ['packages/*/{docs,src,scenarios}/**/*.md'],
  API: ['apps/docs/reference/api/*.md'],
  Tooling: ['tooling/README.md', 'tooling/*/*.md'],
}

export interface Section {
  readonly title: string
  readonly pages: readonly string[]
}

/** Pages keep the order of the manual's table of contents. Those that it omits follow by name. */
export function readSections(): readonly Section[] {
  const contents = read(CONTENTS)
  const rank = (page: string): number => {
    const at = contents.indexOf(`(${posix.relative('apps/docs', page)})`)
    return at === -1 ? contents.length : at
  }
  const find = (pattern: string): string[] =>
    globSync(pattern, { cwd: ROOT })
      .map((path) => path.replaceAll(sep, '/'))
      .sort((a, b) => rank(a) - rank(b) || a.localeCompare(b))
  return Object.entries(SECTIONS).map(([title, globs]) => ({ title, pages: globs.flatMap(find) }))
}

export function sidebarOf(sections: readonly Section[]): string {
  const entry = (page: string): string =>
    `  - [${/^# (.*)/m.exec(read(page))?.[1]?.replaceAll('`', '') ?? page}](/${page})\n`
  return sections.map(({ title, pages }) => `- **${title}**\n${pages.map(entry).join('')}`).join('')
}
