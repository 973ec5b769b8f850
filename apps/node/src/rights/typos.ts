/** Detects access file values that are valid but probably unintended, such as unexpanded placeholders. */
import type { ValueNode } from '@humanwhocodes/momoa'

/** A placeholder of a shell, a CI or a tool for deployments. */
const PLACEHOLDER = /\$[{(][A-Za-z_][^{}()]*[})]|\{\{.*\}\}/
/** Placeholder forms that could also be real lockspace names, such as `$SYS`. */
const BARE_PLACEHOLDER = /^\$[A-Z_][A-Z\d_]*$|^%\w+%$|^<[\w%=.: -]+>$|^[#%]?\{[\w.]+\}#?$/
/** Patterns that refer to a secret stored elsewhere. A random token matches none of them. */
const REFERENCE =
  /^(__|@)[A-Z][A-Z\d_]*\1$|^\$[a-z]+(_[a-z]+)+$|^(\$?env|file|vault):|^[a-z+]+:\/\/|^ENC\[|^\/(run|etc|var)\/|^(change|replace)[_-]?(me|with|this)\D*$/i
const QUOTED = /^(["'“‘]).*["'”’]$/s
const UNSEEN = /[\p{Cc}\u200b\u2060\ufeff]/u
const UNFILLED = 'looks like a template that nobody has filled in'

const OWN_QUOTES = 'give each lockspace its own quotes, as in ["a", "b"]'

/** A value, and its text in the file. */
export interface SourceValue {
  readonly node: ValueNode
  readonly source: string
}

export function tokenTypo({ node }: SourceValue): string | undefined {
  const token = node.type === 'String' ? node.value : ''
  if (QUOTED.test(token)) return 'has quotes within its quotes: remove them'
  const isUnfilled = [PLACEHOLDER, BARE_PLACEHOLDER, REFERENCE].some((form) => form.test(token))
  return isUnfilled ? `${UNFILLED}: write the secret itself, or make one with add-token` : undefined
}

/** Checks the source text, so that an escape such as `\u002c` marks a character as intended. */
export function patternTypo({ node, source }: SourceValue): string | undefined {
  const pattern = node.type === 'String' ? node.value : ''
  if (/, |,.*\*|\*.*,/.test(source))
    return `has ",": ${OWN_QUOTES}, or write \\u002c for that sign in a name`
  if (QUOTED.test(pattern) && !source.startsWith('"\\u'))
    return 'has quotes within its quotes: remove them'
  if (UNSEEN.test(pattern) && UNSEEN.test(source.replace(/\\[nrt]/g, '\n')))
    return 'has a line break or an invisible character: remove it'
  return PLACEHOLDER.test(source) ? `${UNFILLED}: write the lockspace itself` : undefined
}

/** Only warns: these may be typos, or real lockspace names that an earlier release accepted. */
export function patternWarning({ source }: SourceValue): string | undefined {
  if (/[,;|]| .*\*/.test(source)) return `is taken as one name: if it is a list, ${OWN_QUOTES}`
  const text = source.slice(1, -1)
  return /\?|\$[A-Z]/.test(text) || BARE_PLACEHOLDER.test(text)
    ? 'is taken as it stands: only * has a meaning there'
    : undefined
}

export function countTypo({ node, source }: SourceValue): string | undefined {
  if (node.type !== 'Number' || !/\.\d{3}$/.test(source)) return undefined
  return `may mean ${node.value} or ${source.replace('.', '')}: write it without a point`
}
