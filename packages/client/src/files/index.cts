/** `require` leads here. The main entry tells an older Node.js that it is too old. */
require('../index.cjs')
module.exports = require('./index.js')
