import { posix } from 'node:path'
import { readImports } from '../read/imports.ts'
import type { SourceFile } from '../read/tree.ts'

/** The folders of one `src`, from the bottom up. Folders in one layer do not import each other. */
export type Layers = readonly (readonly string[])[]

/** A folder imports only from lower layers. The loose files at the top of `src` may import everything. */
export const layouts: Readonly<Record<string, Layers>> = {
  'packages/lock-engine/src': [
    ['model'],
    ['protocol'],
    ['services'],
    ['master', 'holder'],
    ['directory', 'remastering'],
    ['compact'],
    ['deadlock', 'queries', 'spaces', 'takeover'],
    ['reclaim'],
    ['inspect'],
    ['engine', 'script'],
  ],
  'packages/membership/src': [['model'], ['rules'], ['by-voters', 'by-store'], ['register']],
  'packages/session/src': [
    ['model'],
    ['checks', 'contract'],
    ['frames', 'ledger'],
    ['connection'],
    ['links'],
    ['failover'],
    ['machine'],
    ['program'],
  ],
  'packages/client/src': [
    ['base'],
    ['connection'],
    ['session'],
    ['lock'],
    ['manager'],
    ['lockspace'],
    ['cluster'],
    ['hand-over', 'recipes', 'web-locks', 'files', 'testing'],
  ],
  'packages/agent/src': [['lines'], ['rules'], ['serve']],
  'apps/node/src': [
    ['machine'],
    ['gateway'],
    ['options'],
    ['host'],
    ['rights'],
    ['http'],
    ['run'],
    ['daemon'],
    ['thread'],
    ['embed'],
  ],
  'apps/node/src/machine': [
    ['model'],
    ['peers'],
    ['reservations'],
    ['sessions', 'locks', 'status'],
    ['operators', 'restart'],
    ['shutdown'],
  ],
  'apps/console/src': [['model', 'waits'], ['queries', 'page'], ['server']],
  'apps/cli/src': [['io'], ['access', 'processes'], ['shell', 'story', 'certify'], ['commands']],
  'apps/cli/src/commands': [
    ['queries'],
    ['inspect'],
    ['use', 'revoke', 'servers', 'maintain', 'users', 'certify'],
  ],
  'tooling/swarm/src/schedules': [
    ['script'],
    ['voters', 'bootstrap', 'leases', 'load'],
    ['store', 'recovery'],
    ['failover'],
    ['sessions'],
    ['programs'],
  ],
  'tooling/swarm/src': [
    ['base'],
    ['checkers'],
    ['observer', 'client'],
    ['world'],
    ['faults'],
    ['schedules'],
    ['programs'],
    ['draw'],
    ['run', 'plants'],
    ['cli'],
  ],
  'tooling/nemesis/src': [
    ['history', 'network'],
    ['processes', 'checkers', 'store'],
    ['client'],
    ['faults'],
    ['run'],
    ['failover'],
    ['deployment', 'many-locks', 'outages'],
    ['alerts', 'kill-all'],
  ],
  'tooling/bench': [['measure'], ['peers'], ['sides'], ['rows']],
  'tooling/tidy/src': [['read'], ['rules']],
}

const looseFilesMax = 8

/** Where the files below `src` break its layout, one sentence each. */
export function findLayerFaults(
  src: string,
  layers: Layers,
  files: readonly SourceFile[],
): readonly string[] {
  const folderOf = (path: string): string | undefined =>
    /^([^/]+)\//.exec(posix.relative(src, path))?.[1]
  const layerOf = (folder: string | undefined): number =>
    folder === undefined ? layers.length : layers.findIndex((layer) => layer.includes(folder))

  const sources = files.filter(({ path }) => path.startsWith(`${src}/`))
  const loose = sources.filter(({ path }) => folderOf(path) === undefined).length
  const present = new Set(sources.flatMap(({ path }) => folderOf(path) ?? []))
  const upward = sources.flatMap(({ path, text }) =>
    readImports(text)
      .filter(({ specifier }) => specifier.startsWith('.'))
      .map(({ specifier }) => posix.join(posix.dirname(path), specifier))
      .filter((target) => folderOf(target) !== folderOf(path))
      .filter((target) => layerOf(folderOf(target)) >= layerOf(folderOf(path)))
      .map((target) => `${path} imports ${target}, which is not in a lower layer`),
  )
  return [
    ...(loose > looseFilesMax
      ? [`${src} has ${loose} loose files, more than ${looseFilesMax}`]
      : []),
    ...[...present]
      .filter((folder) => layerOf(folder) < 0)
      .map((folder) => `${src}/${folder} is in no layer`),
    ...layers
      .flat()
      .filter((folder) => !present.has(folder))
      .map((folder) => `${src}/${folder} does not exist`),
    ...upward,
  ]
}
