/** Which command runs a test. Its tags decide, and `slow` wins, so an extended file can keep one trial in CI. */
export type Tier = 'quick' | 'slow' | 'extended'

export const TEST_FILES = '{packages,apps,tooling}/*/test/**/*.test.ts'

export function tierOf(tags: readonly string[]): Tier {
  if (tags.includes('slow')) return 'slow'
  return tags.includes('extended') ? 'extended' : 'quick'
}

/** The tiers that a file has tests in. They come from its text, because some files start a cluster when loaded. */
export function tiersOf(text: string): ReadonlySet<Tier> {
  const ofFile = text.match(/(?<=^\/\/ @module-tag )\w+$/gm) ?? []
  const ofTests = text.match(/(?<=\btags: ')\w+/g) ?? []
  return new Set([tierOf(ofFile), ...ofTests.map((tag) => tierOf([...ofFile, tag]))])
}
