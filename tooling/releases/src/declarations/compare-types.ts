/** Finds breaking changes between a release's exports and the current ones. */
import { join } from 'node:path'
import ts from 'typescript'
import { type Entry, HERE } from '../checkout/checkout.ts'
import { compile, isValue, moduleOf, targetOf } from './compiler.ts'
import { type Exemptions, TypeWalk } from './type-walk.ts'

/** The virtual path of an API snapshot, chosen so that the libraries that it imports resolve. */
const RECORD = join(HERE, 'apps/cli/release.d.ts')

/** One message per breaking change. */
export function findTypeBreaks(
  record: string,
  entries: readonly Pick<Entry, 'specifier' | 'types'>[],
  exemptions: Exemptions,
): readonly string[] {
  const files = entries.map(({ types }) => types)
  const program = compile(files, { [RECORD]: record })
  const checker = program.getTypeChecker()
  const walk = new TypeWalk(checker, exemptions)
  const breaks = checker.getAmbientModules().flatMap((released) => {
    const [, specifier] = /^"release:(.+)"$/.exec(released.name) ?? []
    if (specifier === undefined) return []
    const entry = entries.find((one) => one.specifier === specifier)
    if (entry === undefined) return [`${specifier} is gone`]
    const today = checker.getExportsOfModule(moduleOf(program, entry.types))
    return checker.getExportsOfModule(released).flatMap((old) => {
      const now = today.find(({ name }) => name === old.name)
      if (now !== undefined && (isValue(checker, now) || !isValue(checker, old))) {
        return compareExport(walk, checker, old, now)
      }
      return [`${old.name} of ${specifier} is gone`]
    })
  })
  return [...new Set([...diagnosticsOfRecord(program), ...breaks])]
}

function compareExport(
  walk: TypeWalk,
  checker: ts.TypeChecker,
  old: ts.Symbol,
  now: ts.Symbol,
): readonly string[] {
  const [was, is] = [targetOf(checker, old), targetOf(checker, now)]
  const breaks: string[] = []
  if (was.flags & ts.SymbolFlags.Value) {
    const pair = [checker.getTypeOfSymbol(was), checker.getTypeOfSymbol(is)] as const
    breaks.push(...walk.compare(...pair, { name: old.name, use: 'reads' }))
  }
  if (was.flags & ts.SymbolFlags.Type) {
    const pair = [
      checker.getDeclaredTypeOfSymbol(was),
      checker.getDeclaredTypeOfSymbol(is),
    ] as const
    breaks.push(...walk.compare(...pair, { name: old.name, use: 'names' }))
  }
  return breaks
}

/** An unresolved name acts as `any`, and would hide a breaking change. */
function diagnosticsOfRecord(program: ts.Program): readonly string[] {
  const source = program.getSourceFile(RECORD)
  return [
    ...program.getSyntacticDiagnostics(source),
    ...program.getSemanticDiagnostics(source),
  ].map(
    ({ messageText }) =>
      `the record is faulty: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`,
  )
}
