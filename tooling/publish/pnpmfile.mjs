/**
 * What differs between a package in the repository and the same package as it is published. pnpm asks this file
 * before it packs. The condition `@holdfast/source` leads to sources, which only the repository has.
 */
function beforePacking({ scripts, devDependencies, exports, ...manifest }) {
  const published = Object.entries(exports).map(([subpath, target]) => {
    if (typeof target === 'string') return [subpath, target]
    const { '@holdfast/source': _source, ...conditions } = target
    return [subpath, conditions]
  })
  return { ...manifest, ...typesOf(exports), exports: Object.fromEntries(published) }
}

/** TypeScript 5 with `module: commonjs` does not read `exports`. It finds the types by these two fields. */
function typesOf({ '.': main, ...others }) {
  const subpaths = Object.entries(others)
    .filter(([, { types }]) => types !== undefined)
    .map(([subpath, { types }]) => [subpath.slice('./'.length), [types]])
  return { types: main.types, typesVersions: { '*': Object.fromEntries(subpaths) } }
}

export const hooks = { beforePacking }
