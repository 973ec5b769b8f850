import { readFileSync } from 'node:fs'

/** The version of this package. A bundled program has no manifest of it. */
export function releaseOfNode(): string {
  try {
    const text = readFileSync(new URL('../../package.json', import.meta.url), 'utf8')
    const { name, version } = JSON.parse(text) as Record<'name' | 'version', string>
    return name === '@holdfast/node' ? version : 'unknown'
  } catch {
    return 'unknown'
  }
}
