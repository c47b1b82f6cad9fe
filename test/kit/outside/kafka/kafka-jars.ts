import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { repositoryRoot } from "../../skips.ts";

const run = promisify(execFile);
const PARENT_POM = join(repositoryRoot, "test/kit/outside/java/pom.xml");

/**
 * The folder of the jars in `source`'s pom.xml, which Maven fills the first time. The folder is
 * named after the pom's content, because Java would mix the jars of old and new versions.
 */
export async function kafkaJars(
  source = import.meta.dirname,
  kafkaVersion?: string,
): Promise<string> {
  const pom = join(source, "pom.xml");
  const flags = kafkaVersion === undefined ? [] : [`-Dkafka.version=${kafkaVersion}`];
  const hash = createHash("sha256").update(flags.join());
  for (const path of [PARENT_POM, pom]) hash.update(await readFile(path));
  const directory = join(repositoryRoot, "test-results/jars", hash.digest("hex").slice(0, 12));
  // The phase `validate` checks the versions of Java and Maven.
  const goals = ["validate", "dependency:copy-dependencies", `-DoutputDirectory=${directory}`];
  try {
    await run("mvn", ["-q", "-B", "-f", pom, ...flags, ...goals]);
  } catch (error) {
    // Maven prints its errors to standard output, which the message would leave out.
    if (error instanceof Error && "stdout" in error) error.message += String(error.stdout);
    throw error;
  }
  return directory;
}
