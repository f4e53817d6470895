import './builtins.mjs';

export * from '../testing.js';
