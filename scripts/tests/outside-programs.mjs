// Installs the programs that the tests of outside systems need.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { runProgram } from "../run-program.mjs";
import { root } from "../tools.mjs";
import { whyLanguagesLack } from "./languages.mjs";

const INSTALL_MS_MAX = 15 * 60_000;

/** By need: shell commands that show a program, each with Debian's package of it. */
const PROGRAMS = {
  curl: { "curl --version": "curl" },
  openssl: { "openssl version": "openssl" },
  python: {
    "python3 -c 'import grpc, google.protobuf' || /usr/bin/python3 -c 'import grpc, google.protobuf'":
      "python3-grpcio python3-protobuf",
  },
  proxies: { "openssl version": "openssl" },
  browser: {
    'command -v "${STRATALOG_CHROMIUM:-chromium}" || command -v chromium-browser || command -v google-chrome':
      "chromium",
  },
  "grpc-tools": { "protoc --version": "protobuf-compiler" },
  "kafka-clients": {
    "kcat -V": "kcat",
    "cmake --version && c++ --version": "cmake g++ make",
  },
  docker: {
    "docker version || command -v dockerd": "docker.io",
    "command -v debootstrap || docker version": "debootstrap",
  },
};

/** By need: its languages, which the user installs because Debian's versions are too old. */
const LANGUAGES = {
  "grpc-tools": ["Python", "Go"],
  "kafka-clients": ["Python", "Go", "Rust", "Java", "Maven"],
  karapace: ["Python"],
  schemathesis: ["Python"],
};

/** By need: the script that installs its programs from a package registry. */
const INSTALLERS = {
  "kafka-clients": {
    script: "install-kafka-clients.mjs",
    advice: "run `node scripts/install-kafka-clients.mjs` to see why it fails",
  },
  "grpc-tools": {
    script: "install-grpc-tools.mjs",
    advice:
      "check for micromamba, and run `node scripts/install-grpc-tools.mjs` to see why it fails",
  },
  runtimes: {
    script: "install-runtimes.mjs",
    advice: "run `node scripts/install-runtimes.mjs` to see why it fails",
  },
  workerd: {
    script: "install-miniflare.mjs",
    advice: "run `node scripts/install-miniflare.mjs` to see why it fails",
  },
  s3: { script: "install-seaweedfs.mjs", advice: "install micromamba, or SeaweedFS as `weed`" },
  postgres: { script: "install-postgres.mjs", advice: "install micromamba, or PostgreSQL" },
  minio: { script: "install-minio.mjs", advice: "install micromamba, or MinIO as `minio`" },
  promtool: { script: "install-promtool.mjs", advice: "run `apt-get update`, or install promtool" },
  proxies: { script: "install-proxies.mjs", advice: "install micromamba" },
  actionlint: { script: "install-actionlint.mjs", advice: "install micromamba" },
  "compose-plugin": {
    script: "install-compose.mjs",
    advice: "install micromamba, or the plugin `docker compose`",
  },
  kubernetes: { script: "install-kubernetes.mjs", advice: "install micromamba" },
  schemathesis: {
    script: "install-schemathesis.mjs",
    advice: "run `node scripts/install-schemathesis.mjs` to see why it fails",
  },
  karapace: {
    script: "install-schema-clients.mjs",
    advice: "run `node scripts/install-schema-clients.mjs` to see why it fails",
  },
};

const succeeds = (command) =>
  spawnSync("sh", ["-c", command], { stdio: "ignore", timeout: INSTALL_MS_MAX }).status === 0;

/** The Debian packages that a need lacks. */
const missingFor = (need) =>
  Object.entries(PROGRAMS[need] ?? {}).flatMap(([probe, names]) =>
    succeeds(probe) ? [] : [names],
  );

/**
 * Installs what these needs lack. Resolves with the reason for each need that stays unmet.
 * @param {string[]} needs
 * @param {(line: string) => void} say
 * @returns {Promise<Map<string, string>>}
 */
export async function installFor(needs, say) {
  const packages = needs.flatMap(missingFor).join(" ");
  if (packages !== "") {
    const asRoot = process.getuid?.() === 0 ? "" : "sudo -n ";
    const apt = `${asRoot}env DEBIAN_FRONTEND=noninteractive apt-get -qq`;
    say(`Installing ${packages} ...`);
    if (!succeeds(`${apt} update && ${apt} install -y --no-install-recommends ${packages}`)) {
      say("That failed. It needs apt-get, and root or sudo without a password.");
    }
  }
  const reasons = new Map();
  for (const need of needs) {
    const reason = await whyUnmet(need, say);
    if (reason !== undefined) reasons.set(need, reason);
  }
  return reasons;
}

async function whyUnmet(need, say) {
  const lack = whyLanguagesLack(LANGUAGES[need] ?? []);
  if (lack !== undefined) return lack;
  const missing = missingFor(need);
  if (missing.length > 0) return `install ${missing.join(" ")}`;
  // Karapace is in no package registry.
  if (need === "karapace" && !process.env.KARAPACE_PYTHON) {
    return "set KARAPACE_PYTHON to a Python that has Karapace 6";
  }
  const { script, advice } = INSTALLERS[need] ?? {};
  if (script === undefined) return undefined;
  say(`Preparing ${need}, which takes minutes the first time ...`);
  const options = { capture: true, timeoutMs: INSTALL_MS_MAX };
  const { code, output } = await runProgram([join(root, "scripts", script)], options);
  return code === 0 ? undefined : `${advice} (${output.trim().split("\n")[0]})`;
}
