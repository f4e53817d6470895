// Checks the script of the web page. The test extracts it from the page.
import js from '@eslint/js';

// The globals that the script uses. Browsers have more, for example `name`, `event` and `status`. Listing
// those would hide a variable of the same name that the script forgets to declare.
const browser = ['document', 'window', 'location', 'fetch', 'setTimeout', 'setInterval', 'addEventListener',
  'WebSocket', 'clearTimeout',
  'matchMedia', 'EventSource', 'URLSearchParams', 'DOMParser', 'crypto', 'AbortController', 'AbortSignal', 'localStorage', 'Blob', 'URL',
  'TextEncoder', 'sessionStorage', 'navigator'];

export default [
  js.configs.recommended,
  {
    files: ['page.js'],
    languageOptions: {
      sourceType: 'script',
      globals: Object.fromEntries(browser.map((name) => [name, 'readonly'])),
    },
    rules: { eqeqeq: 'error', 'no-eval': 'error', 'no-implied-eval': 'error', 'no-var': 'error', 'prefer-const': 'error' },
  },
];
