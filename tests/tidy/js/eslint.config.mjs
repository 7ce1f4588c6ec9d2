import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  {files: ['server/**'], languageOptions: {globals: globals.browser}},
  {files: ['client/**'], languageOptions: {globals: globals.node}},
  {
    // Tests run in Node, and pass some functions to a browser.
    files: ['tests/**'],
    languageOptions: {globals: {...globals.node, ...globals.browser}},
  },
];
