// `node scripts/install-node.mjs 26` installs that major version of Node with its npm from
// conda-forge, and prints the folder to put first on the PATH.
import process from "node:process";
import { condaPackage } from "./install-from-conda.mjs";

const [major = ""] = process.argv.slice(2);
if (/^\d+$/.test(major)) {
  const bin = condaPackage({ name: `Node-${major}`, program: "node", spec: `nodejs=${major}` });
  if (bin !== undefined) process.stdout.write(`${bin}\n`);
} else {
  process.stderr.write("install-node: name a major version of Node, such as 26\n");
  process.exitCode = 2;
}
