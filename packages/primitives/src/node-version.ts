/** The oldest release of Node.js that Holdfast runs on; `engines` in each package names it too. */
const OLDEST = { major: 22, minor: 12 }

/**
 * Throws when the Node.js `version`, such as `20.19.4`, is too old for Holdfast. The error prints as one
 * sentence without a stack, because the call site does not matter.
 */
export function checkNodeVersion(version: string): void {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  if (major > OLDEST.major || (major === OLDEST.major && minor >= OLDEST.minor)) return
  const needed = `${OLDEST.major}.${OLDEST.minor}`
  const error = new Error(`Holdfast needs Node.js ${needed} or later, and this is ${version}`)
  error.stack = error.message
  throw error
}
