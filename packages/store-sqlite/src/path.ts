/**
 * Detects URL syntax that other tools interpret, but that this adapter would take as part of the file name.
 */
import { existsSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { StoreSetupError } from '@holdfast/store'

const SUSPICIOUS_PATTERNS: readonly (readonly [sign: RegExp, advice: string])[] = [
  [/^\/*:memory:|[?&]mode=memory/i, 'processes cannot share a database in memory: name a file'],
  [/^(file|sqlite3?):/i, 'the path begins with a scheme: remove that'],
  [/\?|[;&]\w+=|\.\w+#/, 'the path takes no parameters: remove them'],
  [/%[\da-f]{2}/i, 'the path has an escape such as %20: write the character itself'],
  [/\$\{|\{\{/, 'the path has a template that nobody has filled in: write the name of the file'],
]

/** The absolute path. Throws `StoreSetupError`. A file that exists only gets a warning, because a cluster may live in it. */
export function fileAt(path: string): string {
  const file = resolve(path)
  // The name of an existing directory is taken literally.
  const unsure = existsSync(dirname(file)) ? basename(path) : path
  const advice = SUSPICIOUS_PATTERNS.find(([sign]) => sign.test(unsure))?.[1]
  if (advice === undefined) return file
  if (!existsSync(file)) throw new StoreSetupError(`SQLite: ${advice}`)
  const message = `${file} is a plain file of that very name, and holds the record: stop all nodes, and rename it`
  process.emitWarning(message, 'HoldfastWarning')
  return file
}
