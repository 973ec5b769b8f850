/** In the package `holdfast`, this file replaces `node-version.ts` of the primitives, and admits Node.js 20. */

if (Number.parseInt(process.versions.node, 10) === 20) require('./polyfills.cjs')

/** Each release that passes can require an ES module. @type {(version: string) => void} */
exports.checkNodeVersion = (version) => {
  const [major, minor] = version.split('.').map(Number)
  if (major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19)) return
  const needed = major > 20 ? '22.12' : '20.19'
  const error = new Error(`Holdfast needs Node.js ${needed} or later, and this is ${version}`)
  error.stack = error.message
  throw error
}
