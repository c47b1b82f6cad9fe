// `npm run pack`: writes the packages that users install to archives/.
import { join, relative } from "node:path";
import process from "node:process";
import { packArchives } from "./packaging/pack-archives.mjs";
import { root } from "./tools.mjs";

if (process.argv.length > 2) {
  process.stderr.write("npm run pack takes no arguments. It writes the packages to archives/.\n");
  process.exit(2);
}
for (const archive of packArchives(join(root, "archives"))) {
  process.stdout.write(`${relative(root, archive)}\n`);
}
