/** Reads the exported names from the built declarations, as the compiler of a user sees them. */
import { join } from 'node:path'
import ts from 'typescript'
import { type Entry, ROOT } from './entries.ts'

/** One name of one entry point. */
export interface Name {
  readonly entry: Entry
  readonly name: string
  /** False for what exists only as a type. */
  readonly isValue: boolean
  readonly hasDocs: boolean
  /** The declaration. Two entry points may export the same one. */
  readonly target: ts.Symbol
}

export interface Surface {
  readonly names: readonly Name[]
  /** The declarations of these names, and everything reachable from their signatures. */
  reachedFrom(names: readonly Name[]): ReadonlySet<ts.Symbol>
}

export const COMPILER: ts.CompilerOptions = {
  strict: true,
  module: ts.ModuleKind.NodeNext,
  lib: ['lib.es2025.d.ts', 'lib.esnext.disposable.d.ts'],
  types: ['node'],
  typeRoots: [join(ROOT, 'node_modules/@types')],
}

export function readSurface(entries: readonly Entry[]): Surface {
  const files = entries.map(({ types }) => types)
  const program = ts.createProgram(files, COMPILER)
  const checker = program.getTypeChecker()
  const names = entries.flatMap((entry) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(entry.types) as ts.Node)
    return checker.getExportsOfModule(module as ts.Symbol).map((symbol): Name => {
      const target = targetOf(checker, symbol)
      return {
        entry,
        name: symbol.name,
        isValue: (target.flags & ts.SymbolFlags.Value) !== 0 && !isTypeOnly(symbol),
        hasDocs: target.getDocumentationComment(checker).length > 0,
        target,
      }
    })
  })
  return { names, reachedFrom: (from) => reach(checker, from) }
}

function reach(checker: ts.TypeChecker, from: readonly Name[]): ReadonlySet<ts.Symbol> {
  const reached = new Set(from.map(({ target }) => target))
  const visit = (node: ts.Node): void => {
    const symbol = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined
    if (symbol !== undefined) reached.add(targetOf(checker, symbol))
    node.forEachChild(visit)
  }
  // The set grows while the loop runs.
  for (const { declarations = [] } of reached) declarations.filter(isOurs).forEach(visit)
  return reached
}

const isOurs = (node: ts.Node): boolean => !node.getSourceFile().fileName.includes('/node_modules/')

const isTypeOnly = ({ declarations = [] }: ts.Symbol): boolean =>
  declarations.some(ts.isTypeOnlyImportOrExportDeclaration)

const targetOf = (checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol =>
  symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
