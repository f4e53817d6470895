// tests/lint-new checks each module of the web UI with these rules, and the joined script, page.js.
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
    languageOptions: { globals: Object.fromEntries(browser.map((name) => [name, 'readonly'])) },
    rules: { eqeqeq: 'error', 'no-eval': 'error', 'no-implied-eval': 'error', 'no-var': 'error', 'prefer-const': 'error' },
  },
  { files: ['**/page.js'], languageOptions: { sourceType: 'script' } },
];
