// `npm test` with every opt-in test: other languages' clients, the browser, slow tests, containers.
// Installs the missing programs where it can, and says what it had to leave out. Arguments go to vitest.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { startEngine } from "./container-engine.mjs";
import { root, runProgram } from "./run-program.mjs";

const INSTALL_MS_MAX = 15 * 60_000;
const TESTS_MS_MAX = 150 * 60_000;

/** By need of test/skips.ts: shell commands that show a program, each with Debian's package of it. */
const PROGRAMS = {
  slow: {},
  openssl: { "openssl version": "openssl" },
  python: {
    "python3 -c 'import grpc, google.protobuf' || /usr/bin/python3 -c 'import grpc, google.protobuf'":
      "python3-grpcio python3-protobuf",
  },
  browser: {
    'command -v "${STRATALOG_CHROMIUM:-chromium}" || command -v chromium-browser || command -v google-chrome':
      "chromium",
  },
  "kafka-clients": {
    "kcat -V": "kcat",
    "javac -version": "default-jdk-headless",
    "mvn -version": "maven",
    "python3 -c 'import venv, ensurepip'": "python3-venv",
    "go version": "golang",
    "cargo --version": "cargo",
    "cmake --version && c++ --version": "cmake g++ make",
  },
  docker: {
    "docker version || command -v dockerd": "docker.io",
    "docker compose version || docker-compose --version": "docker-compose",
    "command -v debootstrap || docker version": "debootstrap",
  },
};

/** By need: the script that installs its programs from conda-forge, npm or PyPI. */
const INSTALLERS = {
  s3: { script: "install-seaweedfs.mjs", advice: "install micromamba, or SeaweedFS as `weed`" },
  kubernetes: { script: "install-kubernetes.mjs", advice: "install micromamba" },
  karapace: { script: "install-schema-clients.mjs", advice: "install python3-venv" },
};

const say = (line) => process.stdout.write(`${line}\n`);
const succeeds = (command) =>
  spawnSync("sh", ["-c", command], { stdio: "ignore", timeout: INSTALL_MS_MAX }).status === 0;
const missingOf = (programs) =>
  Object.entries(programs).flatMap(([probe, packages]) => (succeeds(probe) ? [] : [packages]));

function install(packages) {
  const asRoot = process.getuid?.() === 0 ? "" : "sudo -n ";
  const apt = `${asRoot}env DEBIAN_FRONTEND=noninteractive apt-get -qq`;
  say(`installing ${packages}`);
  if (!succeeds(`${apt} update && ${apt} install -y --no-install-recommends ${packages}`)) {
    say("that failed: it needs apt-get, and root or sudo without a password");
  }
}

const wanted = Object.values(PROGRAMS).flatMap(missingOf);
if (wanted.length > 0) install(wanted.join(" "));

/** Why the tests of a need are left out. */
const reasons = new Map();
for (const [need, programs] of Object.entries(PROGRAMS)) {
  const missing = missingOf(programs);
  if (missing.length > 0) reasons.set(need, `install ${missing.join(" ")}`);
}
// Karapace is in no package registry.
if (!process.env.KARAPACE_PYTHON) {
  reasons.set("karapace", "set KARAPACE_PYTHON to a Python that has Karapace 6");
}
for (const [need, { script, advice }] of Object.entries(INSTALLERS)) {
  if (reasons.has(need)) continue;
  const options = { capture: false, timeoutMs: INSTALL_MS_MAX };
  const installed = await runProgram([join(root, "scripts", script)], options);
  if (installed.code !== 0) reasons.set(need, advice);
}
const engine = reasons.has("docker") ? undefined : await startEngine();
if (engine?.problem !== undefined) reasons.set("docker", engine.problem);

const required = Object.keys({ ...PROGRAMS, ...INSTALLERS }).filter((need) => !reasons.has(need));
const { code } = await runProgram([join(root, "scripts", "test.mjs"), ...process.argv.slice(2)], {
  capture: false,
  timeoutMs: TESTS_MS_MAX,
  env: {
    ...engine?.env,
    STRATALOG_REQUIRE: [...required, process.env.STRATALOG_REQUIRE ?? ""].join(","),
    TEST_MS_MAX: String(TESTS_MS_MAX),
  },
});
await engine?.stop?.();
for (const [need, reason] of reasons) say(`left out: the tests that need "${need}"; ${reason}`);
process.exitCode = code === 0 ? 0 : 1;
