import { main } from "../../packages/cli/src/main.ts";

void main(process.argv.slice(2)).then((code) => process.exit(code));
