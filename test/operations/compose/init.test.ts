// The files of `strata init compose`, without an engine: production.test.ts runs them.
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { loadBrokerConfig } from "@stratalog/broker";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { textOf } from "../../kit/repository/told-commands.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { startStrata } from "../../kit/strata/strata-process.ts";
import { type ComposeService, composeServices, imageVariables } from "./compose-files.ts";

const HOSTS = "--hosts log-1,10.0.0.2,fd00::3";
const SECRETS = ["ca/ca.key", "broker/tls.key", "broker/admin.json", "secrets/admin.password"];

let folder = "";
const at = (path: string) => join(folder, "prod", path);
const text = (path: string) => readFileSync(at(path), "utf8");
const certificate = () => new X509Certificate(text("broker/tls.crt"));
const profiles = () => JSON.parse(readFileSync(join(folder, "stratalog/profiles.json"), "utf8"));

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "stratalog-init-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

function init(flags = "", { directory = "prod", env = {} } = {}) {
  const line = `init compose ${join(folder, directory)} ${flags}`.trim();
  return runStrata(line, { XDG_CONFIG_HOME: folder, ...env });
}

function allFiles(): Record<string, string> {
  const paths = readdirSync(at("."), { recursive: true, encoding: "utf8" });
  const files = paths.filter((path) => statSync(at(path)).isFile());
  return Object.fromEntries(files.map((path) => [path, text(path)]));
}

function changedSince(before: Record<string, string>): string[] {
  const now = allFiles();
  return Object.keys({ ...before, ...now })
    .filter((path) => before[path] !== now[path])
    .toSorted();
}

function services(host?: string): Record<string, ComposeService & { readonly user: string }> {
  const variables = host === undefined ? {} : parseEnv(text(`hosts/${host}.env`));
  const filled = text("compose.yaml").replaceAll(
    /\$\{(\w+)[^}]*\}/g,
    (_, name: string) => `${JSON.stringify(variables[name] ?? "")}`,
  );
  // The name and the user have a variable inside their quotes.
  return parse(filled.replaceAll(/^ *(?:name|user): .*"".*$|^name: .*$/gm, ""), { merge: true })
    .services;
}

/** Runs `strata broker --check` as the service's container would, and returns the configuration. */
async function checked(service: ComposeService | undefined) {
  const path = join(folder, "mounted.yaml");
  const settings = text("broker/broker.yaml").replaceAll("/etc/stratalog", at("broker"));
  writeFileSync(path, settings);
  const environment = { ...imageVariables(), ...service?.environment };
  expect(await runStrata(`broker --config ${path} --check`, environment)).toMatchObject({
    code: 0,
    stderr: "",
  });
  const config = loadBrokerConfig({ file: { path, text: settings }, environment });
  const open = Object.entries(config.listeners).filter(([, listener]) => listener !== undefined);
  expect(open.filter(([, listener]) => listener?.tls === undefined)).toEqual([]);
  expect(config.listeners.peer.tls).toMatchObject({
    clientAuth: "required",
    brokerNames: ["stratalog-broker"],
  });
  return config;
}

describe("a new deployment", () => {
  it.each([
    ["", "127.0.0.1", "127.0.0.1"],
    ["--address Log.example", "log.example", "0.0.0.0"],
  ])("on one machine with '%s' advertises the ports that it publishes", async (flags, host, on) => {
    expect((await init(flags)).code).toBe(0);
    const addresses = [];
    for (const name of ["broker-1", "broker-2", "broker-3"]) {
      const service = services()[name];
      const { listeners, machine } = await checked(service);
      expect(machine).toBe(host);
      expect(service?.ports).toHaveLength(3);
      for (const listener of [listeners.external, listeners["kafka.external"]]) {
        expect(listener?.advertisedHost).toBe(host);
        expect(service?.ports).toContain(`${on}:${listener?.advertisedPort}:${listener?.port}`);
      }
      addresses.push(`${host}:${listeners.external?.advertisedPort}`);
    }
    expect(profiles()).toEqual({
      current: "prod",
      profiles: {
        prod: {
          brokers: addresses.join(),
          tlsCa: at("ca.crt"),
          user: "admin",
          passwordFile: at("secrets/admin.password"),
        },
      },
    });
  });

  it("gives each host a broker with its id and address", async () => {
    await init(HOSTS);
    for (const [index, host] of ["log-1", "10.0.0.2", "fd00::3"].entries()) {
      const config = await checked(services(host)["broker"]);
      expect(config).toMatchObject({ nodeId: index + 1, machine: host });
      expect(config.seeds[index]).toMatchObject({ brokerId: index + 1, host });
      expect(config.listeners.kafka?.advertisedHost).toBe(host);
    }
  });

  it("keeps its secrets from other users, and the CA's key from containers", async () => {
    await init();
    for (const path of SECRETS) expect(statSync(at(path)).mode & 0o777).toBe(0o600);
    const { apply, ...brokers } = services();
    const owner = statSync(at("broker/tls.key")).uid;
    expect(owner).not.toBe(0);
    for (const { user } of Object.values(brokers)) expect(user).toBe(`${owner}:0`);
    expect(apply?.user).toBe(`${statSync(at("secrets/admin.password")).uid}:0`);

    const files = Object.entries(allFiles());
    const sees = ({ volumes = [] }: ComposeService, secret: string) =>
      files.some(
        ([path, content]) =>
          content.includes(text(secret).trim()) &&
          volumes.some((mount) => `./${path}`.startsWith(mount.split(":")[0]!)),
      );
    expect(Object.values(services()).filter((each) => sees(each, "ca/ca.key"))).toEqual([]);
    expect(Object.values(services()).filter((each) => sees(each, SECRETS[3]!))).toEqual([apply]);
  });

  it("keeps its secrets out of the image's build, and the certificate with its key out of git", async () => {
    await init();
    const ignored = textOf(".dockerignore").match(/(?<=^\*\*\/).+/gm) ?? [];
    expect(SECRETS.filter((path) => !ignored.some((start) => path.startsWith(start)))).toEqual([]);
    expect(text("broker/.gitignore")).toContain("tls.crt\ntls.key\n");
  });

  it.each(["", HOSTS])("with '%s' labels its mounts for SELinux", async (flags) => {
    await init(flags);
    const options = text("compose.yaml").match(/(?<=\.\/[^:\s]+:[^:\s]+:)[a-z,]+/g);
    expect(new Set(options)).toEqual(new Set(["ro,z"]));
  });

  it("gives its example of an application the time that close needs", async () => {
    await init();
    const uncommented = text("compose.yaml").replaceAll(/^ {2}# (?=shop:| )/gm, "  ");
    expect(parse(uncommented).services.shop).toMatchObject({ stop_grace_period: "30s" });
  });

  it("protects its topic, in a file that names its profile", async () => {
    await init("--name 2027");
    expect(parse(text("stratalog.yaml"))).toMatchObject({
      profile: "2027",
      topics: [{ deletionProtection: true }],
    });
    expect(await checked(services()["broker-1"])).toMatchObject({
      webConsole: { clusterName: "2027" },
    });
  });

  it.each(["stratalog:latest", "localhost:5000/stratalog:1.0.0", "stratalog"])(
    "protects its topic and the backup's records with the image %s",
    async (image) => {
      const { stderr } = await init(`--image ${image} --backup s3://logs --backup-aws-role`);
      expect(stderr).not.toContain("warning");
      expect(parse(text("stratalog.yaml")).topics).toMatchObject([{ deletionProtection: true }]);
    },
  );

  it("checks health as docker-compose.yml does", async () => {
    await init("");
    const { healthcheck } = composeServices("docker-compose.yml")["broker-1"];
    expect(services()["broker-1"].healthcheck.test).toBe(healthcheck.test);
  });

  it("backs up to a bucket", async () => {
    const keys = join(folder, "keys");
    writeFileSync(keys, "\uFEFFAWS_ACCESS_KEY_ID=a\r\nAWS_SECRET_ACCESS_KEY=b\r\n");
    const store = "--backup s3://logs/prod --backup-endpoint https://127.0.0.1:1";
    await init(`${store} --backup-keys-file ${keys}`);
    expect(await checked(services()["broker-1"])).toMatchObject({
      archive: { store: { bucket: "logs", endpoint: "https://127.0.0.1:1" } },
    });
    expect(statSync(at("broker/s3-keys")).mode & 0o777).toBe(0o600);
  });

  it("tells how to add the profile that the image would lose", async () => {
    const { code, stderr } = await init("", { env: { ...imageVariables(), XDG_CONFIG_HOME: "" } });
    expect(code).toBe(0);
    expect(stderr).toContain("strata profile add prod --brokers 127.0.0.1:9095,");
  });

  it.each([
    ["--hosts a,b", "at least three hosts"],
    ["--hosts a,b,A", "has a twice"],
    ["--hosts a,b,", "is not a host name"],
    ["--hosts a,b,me@c", "without a user"],
    ["--hosts a,b,10.0.0.300", "is not a host name"],
    ["--hosts a,b,localhost", "cannot reach localhost"],
    ["--hosts a,b,c --address d", "cannot be used with"],
    ["--address 0.0.0.0", "is not a host name"],
    ["--name My$Cluster", "lower-case letters"],
    ["--renew", "no deployment to renew"],
    ["--backup-region eu", "need --backup"],
    ["--backup s3://logs", "needs --backup-keys-file"],
    ["--backup s3://logs --backup-keys-file absent", "does not exist"],
    ["--backup s3://logs --backup-keys-file absent --backup-endpoint x", "remote.storage.endpoint"],
  ])("is refused with %s, and nothing is written", async (flags, why) => {
    const { code, stderr } = await init(flags);
    expect(stderr).toContain(why);
    expect(code).not.toBe(0);
    expect(readdirSync(folder)).toEqual([]);
  });

  it("is refused beside another project's Compose file, and under another cluster's name", async () => {
    mkdirSync(at("."));
    writeFileSync(at("docker-compose.yml"), "services: {}");
    expect((await init()).stderr).toContain("docker-compose.yml of another project");
    await init("", { directory: "one/x" });
    expect((await init("", { directory: "two/x" })).stderr).toContain("belongs to another cluster");
    expect(existsSync(join(folder, "two"))).toBe(false);
  });
});

describe("a second run", () => {
  it("changes nothing, and warns of options that the files do not reflect", async () => {
    await init(`${HOSTS} --image log:1 --name live`);
    for (const path of ["compose.yaml", "broker/broker.yaml"]) appendFileSync(at(path), "# mine\n");
    rmSync(at("secrets/shop.password"));
    const before = allFiles();
    expect(await init(`${HOSTS} --image log:1 --name live`)).toMatchObject({ code: 0, stderr: "" });
    const { stderr } = await init("--image log:2 --name x --backup s3://logs --backup-aws-role");
    expect(stderr.match(/(?<=warning: )\S+/g)).toEqual(["--name", "--image", "--backup"]);
    expect(changedSince(before)).toEqual([]);
  });

  it("completes an interrupted one with the same secrets", async () => {
    await init();
    const before = allFiles();
    for (const path of ["compose.yaml", "cluster.sh"]) rmSync(at(path));
    expect((await init()).code).toBe(0);
    expect(changedSince(before)).toEqual([]);
  });

  it.each(["", "--hosts a,b,c"])("with '%s' writes a deleted script again", async (flags) => {
    await init(`--name live-1 ${flags}`);
    const before = allFiles();
    rmSync(at("cluster.sh"));
    expect((await init()).stdout).toBe("wrote cluster.sh\n");
    expect(changedSince(before)).toEqual([]);
  });

  it("replaces a CA only if its key is gone, and keeps trusting the old one", async () => {
    await init();
    const before = allFiles();
    expect((await init("--new-ca")).stderr).toContain("ca/ca.key exists");
    rmSync(at("ca"), { recursive: true });
    expect((await init("--new-ca --renew")).stderr).toContain("cannot be used with");
    await init("--new-ca");
    expect(changedSince(before)).toEqual(["broker/ca.crt", "ca.crt", "ca/ca.key"]);
    for (const path of ["ca.crt", "broker/ca.crt"]) expect(text(path)).toContain(before[path]);
    expect((await init("--renew")).code).toBe(0);
  });

  it("renews only the brokers' certificate, with its names and its owner", async () => {
    await init(`${HOSTS} --cert-name lb.example`);
    const [before, old] = [allFiles(), certificate()];
    expect((await init("--renew")).code).toBe(0);
    expect(changedSince(before)).toEqual(["broker/tls.crt", "broker/tls.key"]);
    expect(certificate().subjectAltName).toBe(old.subjectAltName);
    expect(certificate().checkHost("lb.example")).toBeDefined();
    expect(certificate().verify(new X509Certificate(text("ca.crt")).publicKey)).toBe(true);
    const { uid } = statSync(at("broker"));
    expect(statSync(at("broker/tls.key"))).toMatchObject({ uid, mode: 0o100600 });
  });

  it("warns if it issues a certificate that the CA file of the brokers does not trust", async () => {
    await init();
    await init("", { directory: "own" });
    cpSync(join(folder, "own/ca.crt"), at("broker/ca.crt"));
    for (const path of ["compose.yaml", "broker/tls.crt", "broker/tls.key"]) rmSync(at(path));
    expect((await init()).stderr).toContain("If you use your own CA");
  });

  it("renews with another CA only once the brokers trust it", async () => {
    await init();
    await init("", { directory: "next" });
    const ca = readFileSync(join(folder, "next/ca.crt"));
    rmSync(at("ca/ca.key"));
    expect((await init("--renew")).stderr).toContain("ca/ca.key: put that file back");
    cpSync(join(folder, "next/ca/ca.key"), at("ca/ca.key"));
    expect((await init("--renew")).stderr).toContain("do not belong together");
    appendFileSync(at("ca.crt"), ca);
    const before = allFiles();
    expect((await init("--renew")).stderr).toContain("broker/ca.crt lacks the CA");
    expect(changedSince(before)).toEqual([]);
    appendFileSync(at("broker/ca.crt"), ca);
    await init("--renew");
    expect(certificate().verify(new X509Certificate(ca).publicKey)).toBe(true);
  });

  it("adds a host with the next id, wherever the list has it, and forgets none", async () => {
    await init("--hosts b,c,d");
    const before = allFiles();
    expect((await init("--hosts a,b,c")).stderr).toMatch(/--hosts lacks d.*first add the new one/);
    expect((await init("--hosts a,b,c,d")).stdout).toContain("added a as broker 4");
    expect(changedSince(before)).toEqual(["broker/tls.crt", "broker/tls.key", "hosts/a.env"]);
    expect(await checked(services("a")["broker"])).toMatchObject({ nodeId: 4 });
  });
});

describe("--http", () => {
  const GATEWAY = "http-gateway";
  const KEYS = [`${GATEWAY}/tls.crt`, `${GATEWAY}/tls.key`];
  const ownCertificate = () => new X509Certificate(text(KEYS[0]!));

  it.each([
    ["", undefined, GATEWAY],
    [HOSTS, "log-1", "log-1"],
  ])("with '%s' adds a gateway that serves TLS with its own key", async (flags, host, name) => {
    await init(`${flags} --http`.trim());
    const { [GATEWAY]: gateway, broker, "broker-1": first = broker } = services(host);
    expect(gateway).toMatchObject({
      image: first?.image,
      volumes: [`./${GATEWAY}:/etc/stratalog:ro,z`],
      ...(host === undefined ? { ports: ["127.0.0.1:9640:9640"] } : { network_mode: "host" }),
    });
    expect(gateway?.environment).toBeUndefined();
    expect(readdirSync(at(GATEWAY))).toEqual([".gitignore", "ca.crt", "tls.crt", "tls.key"]);
    const { uid } = statSync(at("broker"));
    expect(statSync(at(KEYS[1]!))).toMatchObject({ uid, mode: 0o100600 });
    // Without the usage clientAuth and the brokers' name, it cannot open the peer port.
    expect(ownCertificate()).toMatchObject({
      subject: "CN=stratalog-http-gateway",
      keyUsage: ["1.3.6.1.5.5.7.3.1"],
    });

    const args = [gateway?.command ?? []]
      .flat()
      .map((each) => each.replace("/etc/stratalog", at(GATEWAY)));
    const local = ["--host=127.0.0.1", "--port=0", "--brokers=127.0.0.1:1"];
    const running = startStrata([...args, ...local]);
    onTestFinished(async () => {
      running.child.kill("SIGKILL");
      await running.finished;
    });
    await running.says("the gateway is listening");
    const url = /"url":"(.*?)"/.exec(running.stdout)?.[1];
    const request = get(`${url}/healthz`, { ca: text("ca.crt"), servername: name, agent: false });
    expect((await once(request, "response"))[0].resume().statusCode).toBe(200);
  });

  it("is kept by later runs, which renew its certificate unless that is the user's", async () => {
    await init("--hosts a,b,c --http");
    const before = allFiles();
    expect(await init("--http")).toMatchObject({ code: 0, stderr: "" });
    expect(changedSince(before)).toEqual([]);
    await init("--hosts a,b,c,d");
    expect(ownCertificate().checkHost("d")).toBe("d");
    rmSync(at("ca"), { recursive: true });
    await init("--new-ca");
    expect(text(`${GATEWAY}/ca.crt`)).toBe(text("broker/ca.crt"));

    const old = allFiles();
    await init("--renew");
    expect(changedSince(old)).toEqual(["broker/tls.crt", "broker/tls.key", ...KEYS]);
    cpSync(at("ca.crt"), at(KEYS[0]!));
    const replaced = allFiles();
    await init("--renew");
    expect(changedSince(replaced)).toEqual(["broker/tls.crt", "broker/tls.key"]);
  });

  it.each(["--address log.example", HOSTS])(
    "prints the service for a deployment that was made with %s",
    async (flags) => {
      await init(flags);
      const before = allFiles();
      const { stderr } = await init("--http");
      expect(changedSince(before)).toEqual([`${GATEWAY}/.gitignore`, `${GATEWAY}/ca.crt`, ...KEYS]);
      await init(`${flags} --http`, { directory: "new" });
      const service = stderr.match(/^ {2}.*\n/gm)?.join("");
      expect(readFileSync(join(folder, "new/compose.yaml"), "utf8")).toContain(service);
      expect(stderr.includes("Write `&image`")).toBe(flags === HOSTS);
    },
  );
});
