/** Renders modules to Markdown with TypeDoc. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  Application,
  type Context,
  Converter,
  DeclarationReflection,
  type Reflection,
  ReflectionKind,
  type TypeDocOptions,
} from 'typedoc'
import type { PluginOptions } from 'typedoc-plugin-markdown'
import { COMPILER } from './names.ts'

const OPTIONS: TypeDocOptions & PluginOptions = {
  name: 'Holdfast',
  plugin: ['typedoc-plugin-markdown'],
  logLevel: 'Warn',
  readme: 'none',
  router: 'module',
  skipErrorChecking: true,
  validation: { invalidLink: true, notExported: false, rewrittenLink: true },
  disableSources: true,
  excludeExternals: true,
  externalPattern: ['**/node_modules/**'],
  sort: ['source-order'],
  groupOrder: ['Functions', 'Variables', 'Classes', 'Properties', '*'],
  hideBreadcrumbs: true,
  hidePageHeader: true,
  hidePageTitle: true,
  useCodeBlocks: true,
  expandObjects: true,
  expandParameters: true,
  classPropertiesFormat: 'table',
  interfacePropertiesFormat: 'table',
  parametersFormat: 'table',
  typeDeclarationFormat: 'table',
  tableColumnSettings: {
    hideDefaults: true,
    hideInherited: true,
    hideModifiers: true,
    hideOverrides: true,
  },
}

/**
 * Takes the code of modules by their names, and returns a page for each name. A type that two modules export is described in the
 * first. Throws when a doc comment has a broken link.
 */
export async function describe(
  modules: ReadonlyMap<string, string>,
): Promise<ReadonlyMap<string, string>> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-reference-'))
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  try {
    const compilerOptions = {
      ...COMPILER,
      module: 'nodenext',
      lib: ['es2025', 'esnext.disposable'],
    }
    const tsconfig = write('tsconfig.json', JSON.stringify({ compilerOptions }))
    const entryPoints = [...modules].map(([name, code]) => write(`${name}.mts`, code))
    await run({ ...OPTIONS, tsconfig, entryPoints, out: join(folder, 'out') })
    const pageOf = (name: string): string => readFileSync(join(folder, 'out', `${name}.md`), 'utf8')
    return new Map([...modules.keys()].map((name) => [name, pageOf(name)]))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function run(options: TypeDocOptions): Promise<void> {
  const app = await Application.bootstrapWithPlugins(options)
  const leaveOut = ({ project }: Context): void => {
    for (const one of Object.values(project.reflections).filter(isLeftOut)) {
      project.removeReflection(one)
    }
  }
  // This priority lies between TypeDoc's search for bases and its grouping of members.
  app.converter.on(Converter.EVENT_RESOLVE_END, leaveOut, -50)
  const project = await app.convert()
  if (project !== undefined) {
    app.validate(project)
    await app.generateOutputs(project)
  }
  if (project === undefined || app.logger.hasWarnings() || app.logger.hasErrors()) {
    throw new Error('TypeDoc has found errors in the doc comments: fix those that it lists above')
  }
}

function isLeftOut(one: Reflection): boolean {
  if (!(one instanceof DeclarationReflection)) return false
  // The page links to the base that describes such a method.
  if (one.kindOf(ReflectionKind.Method)) return one.inheritedFrom?.reflection !== undefined
  // Omit undocumented constructors: programs catch our errors, but do not construct them.
  return one.kindOf(ReflectionKind.Constructor) && !one.signatures?.some(({ comment }) => comment)
}
