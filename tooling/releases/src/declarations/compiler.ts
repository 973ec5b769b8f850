/** TypeScript compiler helpers for writing and reading API snapshots (records). */
import { join } from 'node:path'
import ts from 'typescript'
import { HERE } from '../checkout/checkout.ts'

/** The files of the disk are parsed once for all releases. */
const parsed = new Map<string, ts.SourceFile | undefined>()

/** Loads declaration files. `texts` has those that are not on the disk, by their paths. */
export function compile(files: readonly string[], texts: Record<string, string> = {}): ts.Program {
  const options: ts.CompilerOptions = {
    strict: true,
    module: ts.ModuleKind.NodeNext,
    lib: ['lib.es2024.d.ts', 'lib.esnext.disposable.d.ts'],
    types: ['node'],
    typeRoots: [join(HERE, 'node_modules/@types')],
  }
  const host = ts.createCompilerHost(options)
  const parse = host.getSourceFile
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone
  host.getSourceFile = (file, version) => {
    const text = texts[file]
    if (text !== undefined) return ts.createSourceFile(file, text, version)
    if (!parsed.has(file)) parsed.set(file, parse(file, version))
    return parsed.get(file)
  }
  return ts.createProgram([...files, ...Object.keys(texts)], options, host)
}

export function moduleOf(program: ts.Program, file: string): ts.Symbol {
  const source = program.getSourceFile(file)
  const found = source && program.getTypeChecker().getSymbolAtLocation(source)
  if (found === undefined) throw new Error(`${file} is no module`)
  return found
}

export function targetOf(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
}

/** True for an export that exists at run time. */
export function isValue(checker: ts.TypeChecker, symbol: ts.Symbol): boolean {
  if (!(symbol.flags & ts.SymbolFlags.Alias)) return (symbol.flags & ts.SymbolFlags.Value) !== 0
  if (symbol.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration)) return false
  const next = checker.getImmediateAliasedSymbol(symbol)
  return next !== undefined && isValue(checker, next)
}

/** True for what the language, Node.js or a library declares. */
export function isForeign(symbol: ts.Symbol | undefined): boolean {
  const [first] = symbol?.declarations ?? []
  return first?.getSourceFile().fileName.includes('/node_modules/') ?? false
}
