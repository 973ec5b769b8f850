/** What Node.js 20 lacks of the language that the sources may use. */
require('core-js/es/array/from-async')
require('core-js/es/iterator')
require('core-js/es/map/group-by')
require('core-js/es/object/group-by')
require('core-js/es/promise/with-resolvers')
require('core-js/es/set')
