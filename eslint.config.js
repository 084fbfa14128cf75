// The linters are installed outside the tree, so these modules are looked up from ESLint's own folder.
const js = require.main.require('@eslint/js');
const globals = require.main.require('globals');

const PAGES = ['src/ui/*.js', 'docs/site/theme/*.js'];

module.exports = [
  js.configs.recommended,
  { rules: { eqeqeq: 'error', 'no-var': 'error', 'prefer-const': 'error', curly: 'error' } },
  { ignores: PAGES, languageOptions: { sourceType: 'commonjs', globals: globals.node } },
  // Browsers run these files as they are, and users update them late. src/ui/tsconfig.json names the same edition.
  { files: PAGES, languageOptions: { ecmaVersion: 2024, globals: globals.browser } },
];
