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
  const names = surface.names.filter(({ status }) => status === 'public')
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

/** The places where a source imports a deprecated name from a package. */
export function findDeprecatedImports(
  names: readonly Name[],
  sources: readonly File[],
): readonly string[] {
  const deprecated = new Set(
    names
      .filter(({ status }) => status === 'deprecated')
      .flatMap(({ name, entry }) =>
        [entry.specifier, entry.inRoot].map((at) => `${name} of ${at}`),
      ),
  )
  return sources.flatMap(({ path, text }) =>
    [...text.matchAll(/^(?:import|export) (?:type )?\{([^}/]*)\} from '([^']+)'/gm)]
      .flatMap(([, list = '', from]) =>
        list.split(',').map((item) => `${/(?:type )?(\w+)/.exec(item)?.[1]} of ${from}`),
      )
      .filter((imported) => deprecated.has(imported))
      .map((imported) => `${path} imports ${imported}`),
  )
}
