/** `require` of the package leads here. The client tells an older Node.js that it is too old. */
require('@holdfast/client')
module.exports = require('./index.js')
