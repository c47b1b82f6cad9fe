import { cpSync } from "node:fs";
import { join } from "node:path";
import { build } from "rolldown";
import { repositoryRoot } from "../../test/kit/skips.ts";

/** Makes a `strata` from the sources in seconds. A broker's threads cannot load TypeScript. */
export async function bundleSources(): Promise<string> {
  const broker = join(repositoryRoot, "packages/broker");
  const dir = join(repositoryRoot, "packages/cli/dist/from-source");
  const threads = ["recoder", "run", "filter", "store"].map(
    (name) => `${broker}/src/node/${name}-thread.ts`,
  );
  await build({
    input: [join(import.meta.dirname, "source-strata.mjs"), ...threads],
    platform: "node",
    external: (id) => !/^(?:[./]|@stratalog\/|@oxc-project\/|raft-ts)/.test(id),
    resolve: { conditionNames: ["@stratalog/source", "node", "import"] },
    // In a mutant's copy of the sources, only the links of the package `testing` stay in that copy.
    plugins: {
      name: "own-packages",
      resolveId(id) {
        return id.startsWith("@stratalog/")
          ? this.resolve(id, join(broker, "../testing/a.ts"))
          : null;
      },
    },
    output: { dir },
  });
  cpSync(join(broker, "dist/node/console"), join(dir, "console"), { recursive: true });
  return join(dir, "source-strata.js");
}
