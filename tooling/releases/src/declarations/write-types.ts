/** Writes the public types of a release as one declaration file: a line for each name, no comments. */
import ts from 'typescript'
import type { Entry } from '../checkout/checkout.ts'
import { compile, isForeign, isValue, moduleOf, targetOf } from './compiler.ts'

const printer = ts.createPrinter({ removeComments: true })

export function writeTypes(entries: readonly Pick<Entry, 'specifier' | 'types'>[]): string {
  const program = compile(entries.map(({ types }) => types))
  const checker = program.getTypeChecker()
  const names = new Names()
  const modules = entries.map(({ specifier, types }) => {
    const exported = checker.getExportsOfModule(moduleOf(program, types)).map((symbol) => {
      const name = names.of(targetOf(checker, symbol))
      const renamed = name === symbol.name ? name : `${name} as ${symbol.name}`
      return isValue(checker, symbol) ? renamed : `type ${renamed}`
    })
    return `declare module 'release:${specifier}' { export { ${exported.join(', ')} } from 'release' }`
  })
  const lines: string[] = []
  // The map grows while the loop runs: a line adds the names that it uses.
  for (const symbol of names.given.keys()) {
    for (const declaration of symbol.declarations ?? []) {
      lines.push(lineOf(declaration, checker, names))
    }
  }
  return [...modules, "declare module 'release' {", ...lines, '}', ''].join('\n')
}

/** Gives each declaration a name of its own, because two packages may use the same one. */
class Names {
  readonly given = new Map<ts.Symbol, string>()
  readonly #counts = new Map<string, number>()

  of(symbol: ts.Symbol): string {
    const known = this.given.get(symbol)
    if (known !== undefined) return known
    const count = (this.#counts.get(symbol.name) ?? 0) + 1
    const name = count === 1 ? symbol.name : `${symbol.name}_${count}`
    this.#counts.set(symbol.name, count)
    this.given.set(symbol, name)
    return name
  }
}

function lineOf(declaration: ts.Declaration, checker: ts.TypeChecker, names: Names): string {
  const visit = (node: ts.Node): ts.Node => {
    if (ts.isImportTypeNode(node) && node.qualifier !== undefined) {
      const own = nameOf(node.qualifier, checker, names)
      const given = ts.visitNodes(node.typeArguments, visit, ts.isTypeNode)
      if (own !== undefined) return ts.factory.createTypeReferenceNode(own, given)
    }
    const name = ts.isIdentifier(node) ? nameOf(node, checker, names) : undefined
    if (name !== undefined) return ts.factory.createIdentifier(name)
    return ts.visitEachChild(node, visit, undefined)
  }
  const source = declaration.getSourceFile()
  const text = printer
    .printNode(ts.EmitHint.Unspecified, visit(declaration), source)
    .replace(/^(export )?(declare )?/, ts.isVariableDeclaration(declaration) ? 'const ' : '')
  // Whether a member is read-only decides nothing here, and the word would be a tenth of the record.
  return text.replaceAll(/\s+/g, ' ').replaceAll(/(?<=[{;] )readonly (?!\w+ =)/g, '')
}

/** How the record names what an identifier refers to. `undefined`: as the source does. */
function nameOf(node: ts.Node, checker: ts.TypeChecker, names: Names): string | undefined {
  const symbol = checker.getSymbolAtLocation(node)
  if (symbol === undefined) return undefined
  const target = targetOf(checker, symbol)
  if (isForeign(target)) return importOf(symbol)
  const [first] = target.declarations ?? []
  const statement = first && ts.isVariableDeclaration(first) ? first.parent.parent : first
  return statement?.parent && ts.isSourceFile(statement.parent) ? names.of(target) : undefined
}

function importOf(symbol: ts.Symbol): string | undefined {
  const [first] = symbol.declarations ?? []
  const statement = ts.findAncestor(first, ts.isImportDeclaration)
  if (first === undefined || statement === undefined || isForeign(symbol)) return undefined
  const from = `import(${statement.moduleSpecifier.getText()})`
  return ts.isImportSpecifier(first) ? `${from}.${(first.propertyName ?? first.name).text}` : from
}
