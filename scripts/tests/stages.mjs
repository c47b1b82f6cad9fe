// The stages of `npm run test:all`, and the record of those that have passed.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../tools.mjs";
import { filesThatNeed, isIn } from "./tiers.mjs";

/**
 * @typedef {object} Stage
 * @property {string} name
 * @property {string} about
 * @property {string[]} needs what must be installed; its tests fail rather than skip without these
 * @property {string[]} [extras] like `needs` where they can be installed; the stage runs without them too
 * @property {string} [script] the file in scripts that runs it; the default is test.mjs
 * @property {number} [minutesMax] its time limit, if the usual one is too short
 * @property {string[]} args for that script
 */

/** @returns {Stage[]} */
export function allStages() {
  const kafka = filesThatNeed("kafka-clients");
  const tools = kafka.filter((path) => isIn(path, ["test/kafka/tools/", "test/kafka/share/"]));
  const imports = kafka.filter((path) => path.startsWith("test/kafka/import/"));
  const clients = kafka.filter((path) => !tools.includes(path) && !imports.includes(path));
  const upgrades = filesThatNeed("release");
  const long = filesThatNeed("slow").filter((path) => !upgrades.includes(path));
  const optIn = (name, need, about, args = filesThatNeed(need)) => {
    return { name, about, needs: [need], args };
  };
  return [
    { name: "quick", about: "npm test", needs: [], args: [] },
    {
      name: "system",
      about: "npm run test:system",
      needs: [],
      extras: ["s3", "postgres", "curl", "openssl", "python", "promtool"],
      args: ["--system"],
    },
    optIn("browser", "browser", "every page of the console, with accessibility checks"),
    {
      name: "site",
      about: "the documentation site in a browser: its links, diagrams and search",
      needs: ["site", "browser"],
      args: filesThatNeed("site"),
    },
    {
      name: "upgrades",
      about:
        "the tests against every release in releases.json, with rolling upgrades and rollbacks under load",
      needs: ["slow", "release"],
      extras: ["postgres"],
      args: upgrades,
    },
    optIn("long", "slow", "long installations and waits", long),
    optIn("grpc", "grpc-tools", "grpcurl, and generated gRPC stubs in Python and Go"),
    optIn("openapi", "schemathesis", "a fuzzer that is driven by the HTTP API's OpenAPI document"),
    optIn("runtimes", "runtimes", "the archives on Bun, Deno, Jest, pnpm and older Nodes"),
    optIn("kafka-clients", "kafka-clients", "Kafka's clients in other languages", clients),
    optIn("kafka-tools", "kafka-clients", "Apache Kafka's tools and share consumers", tools),
    optIn("kafka-import", "kafka-clients", "an import from Apache Kafka", imports),
    optIn("proxies", "proxies", "the manual's configurations of nginx, Traefik and Caddy"),
    {
      name: "worker",
      about: "the guide's Cloudflare Worker in workerd, and its page in a browser behind nginx",
      needs: ["workerd", "browser", "proxies"],
      args: filesThatNeed("workerd"),
    },
    {
      name: "containers",
      about: "the image, the Compose files and the guide to production on a container engine",
      needs: ["docker", "compose-plugin"],
      extras: ["s3"],
      args: filesThatNeed("docker"),
    },
    optIn("helm", "kubernetes", "the Helm chart against a Kubernetes API server"),
    optIn("minio", "minio", "the contract of object stores on a second S3 server"),
    optIn("workflows", "actionlint", "actionlint and ShellCheck on the workflows and .ci/run"),
    optIn("schemas", "karapace", "a schema registry and its clients"),
    {
      name: "lab",
      about: "the simulator on fresh seeds, and a short run of each other lab program",
      needs: [],
      extras: ["s3", "kubernetes"],
      minutesMax: 150,
      script: "program.mjs",
      args: ["lab", "sweep"],
    },
  ];
}

/** Remembers which stages have passed, for as long as the sources stay the same. */
export class PassedStages {
  #path;
  #sources;
  #names;

  constructor(path = join(root, "test-results", "test-all.json"), sources = sourcesDigest()) {
    const stored = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {};
    this.#path = path;
    this.#sources = sources;
    this.#names = new Set(sources !== undefined && stored.sources === sources ? stored.passed : []);
  }

  has(name) {
    return this.#names.has(name);
  }

  set(name, hasPassed) {
    if (hasPassed) this.#names.add(name);
    else this.#names.delete(name);
    mkdirSync(dirname(this.#path), { recursive: true });
    writeFileSync(this.#path, JSON.stringify({ sources: this.#sources, passed: [...this.#names] }));
  }
}

/** A digest of the files in the working tree, committed or not; undefined outside of git. */
function sourcesDigest() {
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const { status, stdout } = spawnSync("git", args, { cwd: root, encoding: "utf8" });
  if (status !== 0) return undefined;
  const hash = createHash("sha256");
  for (const path of stdout.split("\0").toSorted()) {
    if (path === "" || !existsSync(join(root, path))) continue;
    hash.update(`${path}\0`).update(readFileSync(join(root, path)));
  }
  return hash.digest("hex");
}
