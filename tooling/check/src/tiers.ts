/** Which command runs a test. Its own tag decides, or else that of its file. */
export type Tier = 'quick' | 'slow' | 'extended'

export const TEST_FILES = '{packages,apps,tooling}/*/test/**/*.test.ts'

export function tierOfFile(text: string): Tier {
  return (/^\/\/ @module-tag (\w+)$/m.exec(text)?.[1] ?? 'quick') as Tier
}

/** The tiers that a file has tests in. They come from its text, because some files start a cluster when loaded. */
export function tiersOf(text: string): ReadonlySet<Tier> {
  return new Set([tierOfFile(text), ...((text.match(/(?<=\btags: ')\w+/g) ?? []) as Tier[])])
}
