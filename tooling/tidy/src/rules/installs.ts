import { packageOf } from '../read/imports.ts'
import { splitPage } from '../read/markdown.ts'
import type { SourceFile } from '../read/tree.ts'

const scripts = ['ts', 'js', 'mjs', 'cjs', 'typescript', 'javascript']
const anImport = /\b(?:from |import |import\(|require\()['"]([^'"\s]+)['"]/g

/** Imports in the code of a page that a reader lacks. `given` is what the README's install lets a program import. */
export function findPageInstallFaults(
  page: SourceFile,
  given: readonly string[],
): readonly string[] {
  const lines = page.text.split('\n')
  return splitPage(page.text)
    .blocks.filter(({ language }) => scripts.includes(language))
    .flatMap(({ text, line }) => {
      const above = [...lines.slice(0, line), text].join('\n')
      return lacking(text, above, given).map((name) => faultOf(`${page.path}:${line}`, name))
    })
}

/** The same for an example. A reader copies the file alone, so its own comments must name the install. */
export function findFileInstallFaults(
  { path, text }: SourceFile,
  given: readonly string[],
): readonly string[] {
  return lacking(text, text, given).map((name) => faultOf(path, name))
}

function lacking(code: string, told: string, given: readonly string[]): readonly string[] {
  const commands = [...told.matchAll(/\bnpm install ([^`#\n]*)/g)]
  const installed = commands.flatMap(([, words = '']) => words.split(' '))
  return [...code.matchAll(anImport)]
    .map(([, specifier = '']) => specifier)
    .filter((specifier) => {
      const name = packageOf(specifier)
      if (name === undefined) return false
      if (name === 'holdfast') return !given.includes(specifier)
      // The registry has none of our packages.
      if (name.startsWith('@holdfast/')) return !installed.includes('./vendor/holdfast-*.tgz')
      return !installed.some((word) => word === name || word.startsWith(`${name}@`))
    })
}

function faultOf(place: string, specifier: string): string {
  return `${place} imports ${specifier}, which the README's install does not give: import from holdfast, or show the npm install above`
}
