/** Makes a page of Markdown for each entry point with public names. */
import { anchorsOf, contentsOf, relink } from './anchors.ts'
import { type Entry, read } from './entries.ts'
import type { Name } from './names.ts'
import type { File } from './rules.ts'
import { shorten } from './shorten.ts'
import { describe } from './typedoc.ts'

/** The directory of the pages, relative to the repository root. Only its `README.md` is handwritten. */
export const PAGES = 'apps/docs/reference/api'

const INSTALL =
  'This is a package of its own: [pack it](../../../../README.md#other-ways-to-install), and run `npm install ./vendor/holdfast-*.tgz`.'

const titleOf = ({ inRoot, specifier }: Entry): string => inRoot ?? specifier
const stemOf = (entry: Entry): string => titleOf(entry).replace('@holdfast/', '').replace('/', '-')

export async function makePages(names: readonly Name[]): Promise<readonly File[]> {
  const shown = names.filter(({ entry }) => !entry.isInternal)
  const groups = [...Map.groupBy(shown, ({ entry }) => entry)]
  const codeOf = (entry: Entry, own: readonly Name[]): string =>
    `export { ${own.map(({ name }) => name)} } from '${entry.types.replace(/\.d\.ts$/, '.js')}'`
  const bodies = await describe(
    new Map(groups.map(([entry, own]) => [stemOf(entry), codeOf(entry, own)])),
  )
  const drafts = groups.map(([entry, own]) => {
    const body = shorten(bodies.get(stemOf(entry)) ?? '', own)
    const parts = [headOf(entry, own), ...(own.length > 5 ? [contentsOf(body)] : []), body]
    return { file: `${stemOf(entry)}.md`, text: `${parts.join('\n\n')}\n` }
  })
  const anchors = new Map(drafts.map(({ file, text }) => [file, anchorsOf(text)]))
  return drafts.map(({ file, text }) => ({
    path: `${PAGES}/${file}`,
    text: relink(text, (other) => anchors.get(other || file)),
  }))
}

function headOf(entry: Entry, own: readonly Name[]): string {
  const comment = /^\/\*\*(.*?)\*\//s.exec(read(entry.source))?.[1] ?? ''
  const example = own.find(({ name }) => name === 'connect') ?? own.find(({ isValue }) => isValue)
  const other = entry.inRoot ? `The same names are in \`${entry.specifier}\`. ` : ''
  return [
    '<!-- `pnpm reference` writes this page from the doc comments in the source. -->',
    `# ${titleOf(entry)}`,
    comment
      .replace(/^ \* ?/gm, '')
      .replace(/\{@link (\w+)\}/g, '`$1`')
      .trim(),
    entry.inRoot ? '' : INSTALL,
    `\`\`\`ts\nimport { ${example?.name} } from '${titleOf(entry)}'\n\`\`\``,
    `${other}See also [the README](../../../../${entry.folder}/README.md) and [the other pages](README.md).`,
  ]
    .filter((part) => part !== '')
    .join('\n\n')
}
