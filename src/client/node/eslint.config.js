import tseslint from 'typescript-eslint';

export default tseslint.config(
  { ignores: ['node_modules'] },
  ...tseslint.configs.recommendedTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
      '@typescript-eslint/no-floating-promises': [
        'error',
        { allowForKnownSafeCalls: [{ from: 'package', package: 'node:test', name: 'test' }] },
      ],
      // Messages have no static types; index.d.ts has the types of the API.
      '@typescript-eslint/no-explicit-any': 'off',
      '@typescript-eslint/no-unsafe-argument': 'off',
      '@typescript-eslint/no-unsafe-assignment': 'off',
      '@typescript-eslint/no-unsafe-call': 'off',
      '@typescript-eslint/no-unsafe-member-access': 'off',
      '@typescript-eslint/no-unsafe-return': 'off',
    },
  },
  {
    files: ['lib/*.js', 'lib/*.d.cts', 'test/*.cjs'],
    rules: {
      '@typescript-eslint/no-require-imports': 'off',
      '@typescript-eslint/ban-ts-comment': ['error', { 'ts-ignore': 'allow-with-description' }],
    },
  },
  {
    files: ['browser.js'],
    languageOptions: {
      parserOptions: { projectService: false, project: 'tsconfig.browser.json' },
      // The module needs only these, so that it also runs in workers and in apps without a DOM.
      globals: Object.fromEntries(
        ['AbortController', 'WebSocket', 'atob', 'clearTimeout', 'crypto', 'fetch', 'setTimeout']
          .map((name) => [name, false]),
      ),
    },
    rules: { 'no-undef': 'error' },
  },
  {
    files: ['lib/*.js'],
    rules: {
      // Tests of services replace these with fakes: see lib/system.js.
      'no-restricted-globals': [
        'error', 'clearInterval', 'clearTimeout', 'performance', 'queueMicrotask', 'setImmediate',
        'setInterval', 'setTimeout',
      ],
      'no-restricted-properties': ['error', { object: 'process', property: 'nextTick' }],
    },
  },
);
