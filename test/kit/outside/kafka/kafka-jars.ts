import { execFile } from "node:child_process";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { repositoryRoot } from "../../skips.ts";

const run = promisify(execFile);

/** The folder of the jars in `source`'s pom.xml, which Maven fills the first time. */
export async function kafkaJars(
  source = import.meta.dirname,
  name = "kafka-jars",
): Promise<string> {
  const directory = join(repositoryRoot, "test-results", name);
  await mkdir(directory, { recursive: true });
  const pom = join(source, "pom.xml");
  const copy = ["dependency:copy-dependencies", `-DoutputDirectory=${directory}`];
  await run("mvn", ["-q", "-B", "-f", pom, ...copy]);
  return directory;
}
