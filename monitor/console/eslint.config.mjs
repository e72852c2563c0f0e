// `make form` applies these rules. typescript-eslint parses with TypeScript 6, whose interface
// version 7 does not have. So package.json has both, and `typescript-7` checks the types.
import js from "@eslint/js";
import typescript from "typescript-eslint";

export default [js.configs.recommended, ...typescript.configs.recommended];
