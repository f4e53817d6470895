// The types of require('quorder').
// @ts-ignore `module: node16` rejects this in CommonJS, but only the declarations are an ES module.
export * from '../index.js';
