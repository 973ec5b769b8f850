/** Assembles the static site. Docsify renders and indexes its Markdown in the browser. */
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename } from 'node:path'
import { collect, read } from './pages.ts'
import { readSections, sidebarOf } from './sections.ts'

export type Site = ReadonlyMap<string, string | Buffer>

const require = createRequire(import.meta.url)
const ASSETS = [
  require.resolve('docsify/dist/docsify.min.js'),
  require.resolve('docsify/dist/plugins/search.min.js'),
  require.resolve('docsify/dist/themes/core.min.css'),
  require.resolve('docsify/dist/themes/addons/core-dark.min.css'),
  require.resolve('prismjs/components/prism-typescript.min.js'),
  require.resolve('prismjs/components/prism-bash.min.js'),
]

export function buildSite(): Site {
  const sections = readSections()
  const pages = sections.flatMap((section) => section.pages)
  const site = collect(pages)
  const search = {
    paths: pages.map((page) => `/${page.replace(/\.md$/, '')}`),
    // Browsers cache the search index under this name.
    namespace: hash('sha256', pages.map(read).join()),
    depth: 4,
    placeholder: 'Search',
    resultSource: 'page',
  }
  const config = {
    name: 'Holdfast',
    loadSidebar: true,
    alias: { '/.*/_sidebar.md': '/_sidebar.md' },
    subMaxLevel: 2,
    auto2top: true,
    // Emoji would be loaded from a CDN.
    noEmoji: true,
    search,
  }
  site.set('config.js', `window.$docsify = ${JSON.stringify(config)}`)
  site.set('_sidebar.md', sidebarOf(sections))
  site.set('index.html', read('apps/docs/site/index.html'))
  for (const asset of ASSETS) site.set(`assets/${basename(asset)}`, readFileSync(asset))
  return site
}
