// For tools/lint, which runs eslint from the repository's root. Its packages are in build/venv/js.

import { createRequire } from "node:module";

const require = createRequire(new URL("../../build/venv/js/", import.meta.url));
const globals = require("globals");

const MARKUP = "/^(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML|srcdoc"
  + "|setHTMLUnsafe|createContextualFragment)$/";

const columns = {
  meta: { schema: [{ type: "integer" }] },
  create: (context) => ({
    Program() {
      const [limit] = context.options;
      context.sourceCode.lines.forEach((text, index) => {
        if (text.length <= limit) return;
        context.report({ loc: { line: index + 1, column: limit }, message: `Over ${limit} columns.` });
      });
    },
  }),
};

export default [
  require("@eslint/js").configs.recommended,
  {
    plugins: { drumlin: { rules: { columns } } },
    rules: {
      "drumlin/columns": ["error", 100],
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
    files: ["src/console/assets/**", "sim/**"],
    languageOptions: { globals: globals.browser },
    rules: {
      "no-restricted-syntax": ["error", {
        selector: `Identifier[name=${MARKUP}], Literal[value=${MARKUP}]`,
        message: "Names and values must stay text. Build elements with h().",
      }],
    },
  },
  {
    // These are parts of one script, and share their globals. tsc finds the undefined ones.
    files: ["sim/**"],
    languageOptions: { sourceType: "script" },
    rules: { "no-undef": "off", "no-unused-vars": ["error", { vars: "local" }] },
  },
  {
    // Tests run in Node, and pass functions to the browser.
    files: ["tests/**"],
    languageOptions: { globals: { ...globals.node, ...globals.browser } },
    rules: { "drumlin/columns": ["error", 120] },
  },
];
