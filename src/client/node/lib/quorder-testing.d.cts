// The types of require('quorder/testing').
// @ts-ignore See quorder.d.cts.
export * from '../testing.js';
