import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { repositoryRoot } from "../../skips.ts";
import { kafkaJars } from "./kafka-jars.ts";

const run = promisify(execFile);
const CLIENTS = join(repositoryRoot, "test/kafka/clients");
const INSTALLED = join(repositoryRoot, "test-results/kafka-clients");

/** A Python with the clients of test/kafka/clients/python, which pip fetches the first time. */
export async function pythonWithClients(): Promise<string> {
  const environment = join(INSTALLED, "python");
  const python = join(environment, "bin/python");
  if (!existsSync(python)) await run("python3", ["-m", "venv", environment]);
  const requirements = join(CLIENTS, "python/requirements.txt");
  await run(python, ["-m", "pip", "install", "--quiet", "--requirement", requirements]);
  return python;
}

/** The folder of the programs of test/kafka/clients/go. */
export async function builtGoClients(): Promise<string> {
  const directory = join(INSTALLED, "go");
  await run("go", ["build", "-o", `${directory}/`, "./..."], { cwd: join(CLIENTS, "go") });
  return directory;
}

/** Folders with test/kafka/clients/java and the jars that it needs, by the version of Kafka's client. */
export async function builtJavaClients(
  versions: readonly string[],
  program: "Client" | "Pipeline" | "ShareClient" = "Client",
): Promise<ReadonlyMap<string, string>> {
  const folders = new Map<string, string>();
  for (const version of versions) {
    const source = join(CLIENTS, "java");
    const directory = await kafkaJars(source, version);
    const classes = ["-d", directory, "-cp", join(directory, "*")];
    await run("javac", [...classes, join(source, `${program}.java`)]);
    folders.set(version, directory);
  }
  return folders;
}

/** The program of test/kafka/clients/rust, unoptimized so that librdkafka compiles sooner. */
export async function builtRustClient(): Promise<string> {
  const directory = join(INSTALLED, "rust");
  const manifest = join(CLIENTS, "rust/Cargo.toml");
  const target = ["--manifest-path", manifest, "--target-dir", directory];
  await run("cargo", ["build", "--quiet", "--locked", ...target]);
  return join(directory, "debug/kafka-client");
}
