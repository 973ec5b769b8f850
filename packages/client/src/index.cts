/**
 * `require` of the package leads here. An older Node.js cannot require an ES module, so it never reaches `checkNodeVersion`.
 * This file says the same sentence. It passes every other caller on to the ES module.
 * So the types of that module are right for `require`, too, and `check:package` ignores the rule `false-esm`.
 */
const { node: version } = process.versions
const [major = 0, minor = 0] = version.split('.').map(Number)
if (major < 22 || (major === 22 && minor < 12)) {
  const error = new Error(`Holdfast needs Node.js 22.12 or later, and this is ${version}`)
  error.stack = error.message
  throw error
}
module.exports = require('./index.js')
