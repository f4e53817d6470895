// The modules of Node.js, if esm/builtins.mjs has imported them. A bundle that is an ES module cannot
// `require` them.
'use strict';

/** @type {Record<string, undefined>} So the types in system.js are those of `require`. */
const imported = {};

module.exports = imported;
