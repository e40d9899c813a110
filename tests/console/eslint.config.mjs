// For tools/lint, which runs eslint from the repository's root. Its packages are in build/venv/js.

import { createRequire } from "node:module";

const require = createRequire(new URL("../../build/venv/js/", import.meta.url));
const globals = require("globals");

const MARKUP = "/^(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML|srcdoc"
  + "|setHTMLUnsafe|createContextualFragment)$/";

const columns = {
  create: (context) => ({
    Program() {
      context.sourceCode.lines.forEach((text, index) => {
        if (text.length <= 100) return;
        context.report({ loc: { line: index + 1, column: 100 }, message: "Over 100 columns." });
      });
    },
  }),
};

export default [
  require("@eslint/js").configs.recommended,
  {
    plugins: { drumlin: { rules: { columns } } },
    rules: {
      "drumlin/columns": "error",
      "eqeqeq": "error",
      "max-lines": ["error", 400],
      "no-eval": "error",
      "no-implied-eval": "error",
      "no-new-func": "error",
      "no-shadow": "error",
      "no-var": "error",
      "prefer-const": "error",
    },
  },
  {
    files: ["src/console/assets/**"],
    languageOptions: { globals: globals.browser },
    rules: {
      "no-restricted-syntax": ["error", {
        selector: `Identifier[name=${MARKUP}], Literal[value=${MARKUP}]`,
        message: "Names and values must stay text. Build elements with h().",
      }],
    },
  },
  {
    // Tests run in Node, and pass functions to the browser.
    files: ["tests/**"],
    languageOptions: { globals: { ...globals.node, ...globals.browser } },
  },
];
