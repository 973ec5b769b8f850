import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Step } from './step.ts'

/** The hash of each file that git does not ignore, by path. */
export type Sources = ReadonlyMap<string, string>

/** Reads the working tree, so an edit counts before its commit, and the commit changes nothing. */
export function readSources(root: string): Sources {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard']
  const paths = execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0').sort()
  const files = paths.filter((path) =>
    statSync(join(root, path), { throwIfNoEntry: false })?.isFile(),
  )
  return new Map(files.map((path) => [path, hash('sha1', readFileSync(join(root, path)))]))
}

export function hashOf(sources: Sources, reads: Step['reads']): string {
  return hash('sha1', [...sources].filter(([path]) => reads(path)).join('\n'))
}
