import { callSyntax } from './call-syntax.ts'
import type { Names } from './names.ts'
import { type AnyFields, namedFields } from './parameter.ts'

const fields: ReadonlyMap<string, string> = new Map(
  Object.values(callSyntax)
    .flatMap((one) => namedFields(one as AnyFields))
    .filter(([field]) => /[A-Z]/.test(field)),
)
const fieldName = new RegExp(`\\b(${[...fields.keys()].join('|')})\\b`, 'g')

/**
 * Rewrites a node's error message for the shell, replacing field names and lock numbers with the shell's
 * names for them.
 */
export function formatReason(reason: string, names: Names): string {
  return reason
    .replace(fieldName, (field) => fields.get(field) ?? field)
    .replace(/\block (\d+) in this session\b/g, (_, lock: string) => {
      return `lock ${names.lockName(Number(lock))} in this session`
    })
}
