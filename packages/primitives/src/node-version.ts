/** The oldest release of Node.js that Holdfast runs on; `engines` in each package names it too. */
const OLDEST = 26

/**
 * Throws when `process.versions` is that of a Node.js too old for Holdfast. The error prints as one
 * sentence without a stack, because the call site does not matter.
 */
export function checkNodeVersion(versions: { readonly node: string }): void {
  // Bun and Deno name a Node.js that they imitate, which may be older than their own features.
  if ('bun' in versions || 'deno' in versions) return
  if (Number.parseInt(versions.node, 10) >= OLDEST) return
  const error = new Error(`Holdfast needs Node.js ${OLDEST} or later, and this is ${versions.node}`)
  error.stack = error.message
  throw error
}
