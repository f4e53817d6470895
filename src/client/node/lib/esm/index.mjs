import './builtins.mjs';

// @ts-expect-error Node.js finds the names of a CommonJS module, but TypeScript does not.
export * from '../index.js';
