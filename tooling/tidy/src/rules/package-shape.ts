import type { Manifest } from '../read/manifest.ts'

/** What the rule looks at: a package's folder, manifest and README. */
export interface PackageUnderReview {
  readonly folder: string
  readonly manifest: Manifest
  readonly readme: string | undefined
}

const conditions = ['@holdfast/source', 'types', 'default']
/** `require` may lead to a small CommonJS file, which tells an older Node.js that it is too old. A newer one takes `module-sync`. */
const orders = [conditions.join(), conditions.toSpliced(-1, 0, 'module-sync', 'require').join()]

/** Faults of one published package's shape, one sentence each. */
export function findShapeFaults(reviewed: PackageUnderReview): readonly string[] {
  const { manifest, readme } = reviewed
  const expectations: readonly (readonly [boolean, string])[] = [
    [manifest.private !== true, 'is published, so it must not be private'],
    [/^\d+\.\d+\.\d+/.test(manifest.version ?? ''), 'needs a version'],
    [(manifest.description ?? '') !== '', 'needs a description'],
    [manifest.license === 'MIT', 'needs the licence MIT'],
    [manifest.type === 'module', 'must be an ES module'],
    [manifest.sideEffects === false, 'must declare sideEffects: false'],
    [manifest.engines?.['node'] === '>=26', 'must declare engines.node >=26'],
    [
      manifest.files?.join() === 'dist,README.md,!dist/.tsbuildinfo',
      'must publish exactly dist and README.md, without dist/.tsbuildinfo',
    ],
    [manifest.scripts?.['build'] === 'tsc -b tsconfig.build.json', 'must build by tsc -b'],
    [manifest.scripts?.['check:package'] !== undefined, 'needs the script check:package'],
    [readme !== undefined, 'needs a README.md'],
    [
      readme === undefined || readme.startsWith(`# ${manifest.name}\n`),
      `README.md must begin with the heading "# ${manifest.name}"`,
    ],
    [
      readme === undefined || installs(readme),
      'must say above the first section of README.md how it is installed',
    ],
  ]
  const faults = expectations.filter(([holds]) => !holds).map(([, sentence]) => sentence)
  return [...faults, ...findExportFaults(manifest)].map((fault) => `${manifest.name} ${fault}`)
}

/** The registry has none of the packages, so a line that asks it for one does not count. */
function installs(readme: string): boolean {
  const [top = ''] = readme.split('\n## ')
  return /^npm install (--global )?(git\+\S+|\S+\.tgz)( |$)/m.test(top)
}

function findExportFaults(manifest: Manifest): readonly string[] {
  const entries = Object.entries(manifest.exports ?? {})
  const faults: string[] = []
  if (manifest.exports?.['.'] === undefined) faults.push('needs the export "."')
  if (manifest.exports?.['./package.json'] !== './package.json') {
    faults.push('needs the export "./package.json"')
  }
  for (const [subpath, target] of entries) {
    if (subpath === './package.json') continue
    if (subpath.includes('*')) faults.push(`must not export by the wildcard ${subpath}`)
    if (typeof target === 'string' || !orders.includes(Object.keys(target).join())) {
      faults.push(`export ${subpath} must have the conditions ${conditions.join(', ')} in order`)
      continue
    }
    const stem = target['@holdfast/source']?.replace(/^\.\/src\//, '').replace(/\.ts$/, '')
    const { types, require: required = `./dist/${stem}.cjs`, default: imported } = target
    const synced = target['module-sync'] ?? imported
    const built = ['d.ts', 'cjs', 'js', 'js'].map((ending) => `./dist/${stem}.${ending}`)
    if ([types, required, synced, imported].join() !== built.join()) {
      faults.push(`export ${subpath} must name the same module in src and in dist`)
    }
  }
  return faults
}
