// Writes docs/reference/client-options.md from the types of the SDK: npm run docs:options. A test compares the two.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { optionsPage } from "./options-reference.ts";

writeFileSync(join(import.meta.dirname, "../../../docs/reference/client-options.md"), optionsPage());
