/** Makes a page of TypeDoc's plugin compact. The plugin has no options for these things. */
import ts from 'typescript'
import type { Name } from './names.ts'

/** These sections repeat a signature. Only their links are worth keeping. */
const REPEATING = /^#{4,6} (Parameters|Type Parameters|Returns|Union Members|Type Declaration)\n/
const EXPLAINING = /^#+ Parameters\n\n.* Description \|/
const NEEDLESS = /^#{4,6} (Overrides|Inherited from|Extended by)\n/
const LINK = /\[`\w+`\]\([^)]+\)/g

export function shorten(page: string, own: readonly Name[]): string {
  const sections = page
    .replace(/^\*\*\*\n\n|<a id="[^"]*"><\/a> | +$/gm, '')
    // The cases of a union become part of its section.
    .replace(/^#### Union Members\n(?:(?!^#{1,4} ).)*/gms, (union) =>
      union.replace(/^#{5,} /gm, ''),
    )
    .split(/^(?=#+ )/m)
    .filter((section) => !NEEDLESS.test(section))
  const kept: string[] = []
  const links = new Set<string>()
  for (const section of [...sections, '']) {
    if (REPEATING.test(section) && !EXPLAINING.test(section)) {
      for (const link of section.match(LINK) ?? []) links.add(link)
      continue
    }
    if (links.size > 0) kept.push(`Types: ${[...links].join(', ')}.`)
    links.clear()
    kept.push(
      withBases(withAlias(section, own))
        .replace(/^#+ Call Signature\n/, '')
        .trim(),
    )
  }
  return kept.filter((text) => text !== '').join('\n\n')
}

/** Names only the bases that have an entry. The page lists the members of the others. */
function withBases(section: string): string {
  if (!section.startsWith('#### Extends\n')) return section
  const bases = section.match(/(?<=^- ).*\]\(.*/gm)
  return bases === null ? '' : `Extends ${bases.join(', ')}.`
}

/** Shows a type alias as written. The plugin would separate a union's members from their comments. */
function withAlias(section: string, own: readonly Name[]): string {
  const { target } = own.find(({ name }) => section.startsWith(`### ${name}\n`)) ?? {}
  const built = target?.declarations?.find(ts.isTypeAliasDeclaration)
  if (built === undefined) return section
  const path = built.getSourceFile().fileName.replace(/(.*)\/dist\/(.*)\.d\.ts$/, '$1/src/$2.ts')
  const file = ts.createSourceFile(path, ts.sys.readFile(path) ?? '', ts.ScriptTarget.Latest)
  const text = file.statements
    .find((one) => ts.isTypeAliasDeclaration(one) && one.name.text === built.name.text)
    ?.getText(file)
    .replace(/^export |\breadonly (?=\w+\??:)/g, '')
  return section.replace(/```ts\n.*?```/s, (block) => (text ? `\`\`\`ts\n${text}\n\`\`\`` : block))
}
