#!/usr/bin/env node
// Creates certificates for development, using openssl:
//   node cluster/make-certs.mjs DIRECTORY [--host NAME-OR-ADDRESS]... [--days N] [--replace]
//   node cluster/make-certs.mjs DIRECTORY --user NAME... [--days N] [--replace]
// Creates a CA (ca.crt, ca.key), one certificate for all brokers that is valid for the given hosts
// (broker.crt, broker.key), and one for clients (client.crt, client.key). An existing CA is reused,
// so a second run with --replace renews the other certificates. With --user, it creates only
// user-NAME.crt and user-NAME.key, which authenticate a client as that user.
// Not for production: the keys are not encrypted, and all but the CA's are readable by everyone, so
// that the user in a container can read them. `strata init compose` makes those for production. This
// script uses openssl instead of that command's library, so that it runs in a clone without a set-up.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";

const HOSTS = ["localhost", "127.0.0.1", "::1", "broker-1", "broker-2", "broker-3", "http-gateway"];
const BROKER_NAME = "stratalog-broker";
const CURVE = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];

function fail(message) {
  process.stderr.write(`make-certs: ${message}\n`);
  process.exit(1);
}

function openssl(...args) {
  try {
    execFileSync("openssl", args, { stdio: ["ignore", "ignore", "pipe"] });
  } catch (error) {
    if (error.code === "ENOENT") fail("openssl is not installed; install it and run this again");
    fail(`openssl ${args[0]} failed: ${String(error.stderr ?? error.message).trim()}`);
  }
}

function readArguments() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        host: { type: "string", multiple: true, default: HOSTS },
        user: { type: "string", multiple: true, default: [] },
        days: { type: "string", default: "90" },
        replace: { type: "boolean", default: false },
      },
    });
  } catch (error) {
    return fail(error.message);
  }
}

const { values, positionals } = readArguments();
const [directory] = positionals;
if (directory === undefined || positionals.length !== 1) fail("name one directory");
if (!/^[1-9]\d{0,3}$/.test(values.days)) fail("--days must be an integer from 1 to 9999");
for (const host of values.host) {
  if (isIP(host) === 0 && !/^[a-zA-Z0-9*]([a-zA-Z0-9.-]{0,251}[a-zA-Z0-9])?$/.test(host)) {
    fail(`"${host}" is neither a host name nor an address`);
  }
}
for (const user of values.user) {
  // A common name has at most 64 characters (RFC 5280, appendix A).
  if (!/^\w[\w.@-]{0,63}$/.test(user)) {
    fail(
      `"${user}" is no name for a user: 1 to 64 letters, digits and _ . @ -, with none of . @ - first`,
    );
  }
  if ([BROKER_NAME, "anonymous", "default"].includes(user)) fail(`the name ${user} is reserved`);
}
const isForUsers = values.user.length > 0;
const file = (name) => join(directory, name);
// Docker leaves an empty file where compose.tls.yml hides a key that is not there.
const hasCa = existsSync(file("ca.key")) && statSync(file("ca.key")).size > 0;
if (isForUsers && !hasCa) {
  fail(`${file("ca.key")} is missing: run this without --user first`);
}
for (const name of isForUsers ? values.user.map((user) => `user-${user}`) : ["broker"]) {
  const path = file(`${name}.crt`);
  if (existsSync(path) && !values.replace) fail(`${path} is there already; --replace renews it`);
}
mkdirSync(directory, { recursive: true });

/**
 * A complete OpenSSL configuration. With the system's configuration, OpenSSL 1.1.1 would add that
 * file's extensions to ours, and no extension may appear twice (RFC 5280, 4.2).
 */
function configuration(extensions) {
  const sections = [
    "[req]",
    "distinguished_name=subject",
    "x509_extensions=extensions",
    "[subject]",
  ];
  return `${[...sections, "[extensions]", ...extensions].join("\n")}\n`;
}

/** Runs a task in a temporary directory next to the output files, and removes it afterwards. */
function workBeside(task) {
  const work = mkdtempSync(file(".new-"));
  try {
    task((name) => join(work, name));
  } finally {
    rmSync(work, { recursive: true });
  }
}

if (!hasCa) {
  workBeside((made) => {
    const extensions = [
      "basicConstraints=critical,CA:TRUE",
      "keyUsage=critical,keyCertSign,cRLSign",
      "subjectKeyIdentifier=hash",
    ];
    writeFileSync(made("cnf"), configuration(extensions));
    const subject = ["-subj", "/CN=Stratalog development authority", "-days", "3650"];
    const result = ["-keyout", made("key"), "-out", made("crt")];
    openssl("req", "-x509", "-config", made("cnf"), ...CURVE, ...subject, ...result);
    chmodSync(made("key"), 0o600);
    renameSync(made("crt"), file("ca.crt"));
    renameSync(made("key"), file("ca.key"));
  });
}

/** Makes a key and its certificate, then moves both to their places. */
function issue(name, subject, extensions) {
  workBeside((made) => {
    writeFileSync(made("cnf"), configuration(extensions));
    const config = ["-config", made("cnf"), ...CURVE, "-subj", subject];
    openssl("req", "-new", ...config, "-keyout", made("key"), "-out", made("csr"));
    const authority = ["-CA", file("ca.crt"), "-CAkey", file("ca.key"), "-CAcreateserial"];
    const result = ["-extfile", made("cnf"), "-extensions", "extensions", "-out", made("crt")];
    openssl("x509", "-req", "-in", made("csr"), ...authority, "-days", values.days, ...result);
    chmodSync(made("key"), 0o644);
    renameSync(made("key"), file(`${name}.key`));
    renameSync(made("crt"), file(`${name}.crt`));
  });
}

const names = values.host.map((host) => `${isIP(host) === 0 ? "DNS" : "IP"}:${host}`);
const common = ["basicConstraints=critical,CA:FALSE", "keyUsage=critical,digitalSignature"];
// The peer port refuses a certificate without the purpose serverAuth.
const ofClient = [...common, "extendedKeyUsage=clientAuth"];
if (isForUsers) {
  for (const user of values.user) {
    issue(`user-${user}`, `/CN=${user}`, ofClient);
    process.stdout.write(`certificate for user ${user}: ${file(`user-${user}.crt`)}\n`);
  }
} else {
  issue("broker", `/CN=${BROKER_NAME}`, [
    ...common,
    // Brokers connect to each other, so each is also a client.
    "extendedKeyUsage=serverAuth,clientAuth",
    `subjectAltName=${names.join(",")}`,
  ]);
  issue("client", "/CN=stratalog-client", ofClient);
  process.stdout.write(`certificates for ${values.host.join(", ")} in ${directory}\n`);
}
