// The recommended rules of ESLint and typescript-eslint. Scripts below src/ run in a browser, but .cjs files and all others in Node.js.
import js from '@eslint/js';
import globals from 'globals';
import typescript from 'typescript-eslint';

export default [
  js.configs.recommended,
  { ignores: ['src/**'], languageOptions: { globals: globals.node } },
  { files: ['**/*.js'], languageOptions: { sourceType: 'commonjs' } },
  { files: ['src/**/*.js'], languageOptions: { sourceType: 'script', globals: globals.browser } },
  { files: ['src/**/*.mjs'], languageOptions: { globals: globals.browser } },
  { files: ['src/**/*.cjs'], languageOptions: { globals: globals.node } },
  ...typescript.configs.strict.map((rules) => ({ ...rules, files: ['**/*.ts', '**/*.mts'] })),
];
