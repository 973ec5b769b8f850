/** What differs between a package in the repository and the same package as it is published. pnpm asks this file before it packs. */

/** No program requires these, or their files are made elsewhere. */
const AS_THEY_ARE = ['holdfast', '@holdfast/cli', '@holdfast/console']

async function beforePacking({ scripts, devDependencies, exports, ...manifest }, folder) {
  const isBundled = !AS_THEY_ARE.includes(manifest.name)
  // An install reads this file too, before esbuild is there.
  const { writeBundles } = await import('./pack/bundles.mjs')
  if (isBundled) await writeBundles(manifest.name, folder)
  const published = Object.entries(exports).map(([subpath, target]) => {
    if (typeof target === 'string') return [subpath, target]
    // This condition leads to sources, which only the repository has.
    const { '@holdfast/source': _source, ...conditions } = target
    return [subpath, isBundled ? withCommonJs(conditions) : conditions]
  })
  const { ws: _inside, ...dependencies } = manifest.dependencies ?? {}
  return { ...manifest, dependencies, ...typesOf(exports), exports: Object.fromEntries(published) }
}

/** Node.js takes `module-sync` and bundlers take `module`. So a program that imports and requires gets one copy. */
function withCommonJs({ types, default: file }) {
  const require = file.replace(/\.js$/, '.cjs')
  return { types, 'module-sync': file, module: file, require, default: file }
}

/** TypeScript 5 with `module: commonjs` does not read `exports`. It finds the types by these two fields. */
function typesOf({ '.': main, ...others }) {
  const subpaths = Object.entries(others)
    .filter(([, { types }]) => types !== undefined)
    .map(([subpath, { types }]) => [subpath.slice('./'.length), [types]])
  return { types: main.types, typesVersions: { '*': Object.fromEntries(subpaths) } }
}

export const hooks = { beforePacking }
