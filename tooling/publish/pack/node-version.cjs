/** In the package `holdfast`, this file replaces `node-version.ts` of the primitives, and admits Node.js 20. */

if (Number.parseInt(process.versions.node, 10) === 20) {
  require('core-js/es/array/from-async')
  require('core-js/es/iterator')
  require('core-js/es/map/group-by')
  require('core-js/es/object/group-by')
  require('core-js/es/promise/with-resolvers')
  require('core-js/es/set')
}

/** Each release that passes can require an ES module. @type {(version: string) => void} */
exports.checkNodeVersion = (version) => {
  const [major, minor] = version.split('.').map(Number)
  if (major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19)) return
  const needed = major > 20 ? '22.12' : '20.19'
  const error = new Error(`Holdfast needs Node.js ${needed} or later, and this is ${version}`)
  error.stack = error.message
  throw error
}
