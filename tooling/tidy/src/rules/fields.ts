import type { SourceFile } from '../read/tree.ts'

const FIELDS_MAX = 24

// The formatter puts each member on a line of its own, two spaces in, and the closing brace at the margin.
const declaration = /^(?:export )?(?:abstract )?(class|interface) (\w+)[^{]*\{\n(.*?)^\}/gms
const field = /^ {2}(readonly )?#?\w+\??(?::| =)/gm

/**
 * Classes and interfaces whose state is too wide to keep in mind. Group their fields by what is alive when.
 * An interface whose fields are all `readonly` has no state: it lists options, or it is a message.
 */
export function findWideStates(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path, text }) =>
    [...text.matchAll(declaration)].flatMap(([, keyword, name, body = '']) => {
      const fields = [...body.matchAll(field)]
      const hasState = keyword === 'class' || fields.some(([, readonly]) => readonly === undefined)
      if (!hasState || fields.length <= FIELDS_MAX) return []
      return [`${path}: ${name} has ${fields.length} fields, and may have ${FIELDS_MAX}`]
    }),
  )
}
