/** Checks on the boundary between public and internal names. */
import type { Entry } from './entries.ts'
import type { Name, Surface } from './names.ts'

const GENERATED = /^apps\/docs\/reference\/(api\/|commands\.md|settings\.md)/

export interface File {
  readonly path: string
  readonly text: string
}

/**
 * The public names that no handwritten page shows as code. A type needs no mention if it is reachable from
 * the signature of a mentioned name.
 */
export function findUnmentioned(surface: Surface, pages: readonly File[]): readonly string[] {
  const words = pages.map(({ path, text }) => ({ path, inCode: wordsInCode(text) }))
  const isMentioned = ({ entry, name }: Name): boolean =>
    words.some(({ path, inCode }) => isAbout(path, entry) && inCode.has(name))
  const names = surface.names.filter(({ entry }) => !entry.isInternal)
  const reached = surface.reachedFrom(names.filter(isMentioned))
  return names
    .filter((one) => (one.isValue ? !isMentioned(one) : !reached.has(one.target)))
    .map(({ name, entry }) => `${name} of ${entry.specifier}`)
}

/** The same word in a page of another package most likely means something else. Generated pages would mention everything. */
function isAbout(path: string, { folder, inRoot }: Entry): boolean {
  const isManual = path.startsWith('apps/docs/') && !GENERATED.test(path)
  return path.startsWith(`${folder}/`) || (isManual && inRoot !== undefined)
}

function wordsInCode(page: string): ReadonlySet<string> {
  const code = page.match(/```.*?```|`[^`]*`/gs) ?? []
  return new Set(code.join(' ').match(/\w+/g))
}
