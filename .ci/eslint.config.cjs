// This file is CommonJS, because only require() searches NODE_PATH, where .ci/eslint installs the packages.
const { readFileSync } = require("node:fs");
const js = require("@eslint/js");
const globals = require("globals");

const exempt = readFileSync(`${__dirname}/lint-exempt`, "utf8").match(/^.+\.js$/gm) ?? [];

module.exports = [
  { ignores: ["**/target/", "**/.servers", ...exempt.map((name) => `**/${name}`)] },
  js.configs.recommended,
  { files: ["**/*.js", "**/*.mjs"], languageOptions: { sourceType: "module", globals: globals.browser } },
  { files: ["**/*.cjs"], languageOptions: { globals: globals.node } },
];
