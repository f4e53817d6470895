// The client is CommonJS, so that `require` and `import` get the same classes without a build step. Node.js
// finds the names for `import` by reading the source, and understands only simple forms such as this one.
'use strict';

const { Client } = require('./client.js');

module.exports = { Client, ...require('./errors.js') };
