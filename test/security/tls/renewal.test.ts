// Which new files a broker takes, and what it says about the expiry of those in use.
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { loadBrokerConfig } from "@stratalog/broker";
import { beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { watchCertificates } from "../../../packages/broker/src/lifecycle/watch-certificates.ts";
import { loadedCertificates } from "../../../packages/broker/src/node/loaded-certificates.ts";
import { TlsFiles } from "../../../packages/broker/src/node/tls-files.ts";
import { BrokerMetrics } from "../../../packages/broker/src/telemetry/broker-metrics.ts";
import { certificateWarnings } from "../../../packages/broker/src/telemetry/certificate-expiry.ts";
import { canMakeCertificates, tlsSettings } from "../../kit/clusters/certificates.ts";
import { DAY_MS, type Issued, issue, issueAuthority } from "../../kit/clusters/test-authority.ts";

type Contents = Partial<Issued> & { readonly ca?: string };

let ours: Issued;
let theirs: Issued;
let good: Issued;

/** TLS for a broker whose listeners share their files, on a clock that the test moves. */
function start(
  first: Contents = {},
  names = ["client", "http", "peer"],
  more?: (caFile: string) => object,
) {
  const folder = mkdtempSync(join(tmpdir(), "stratalog-renewal-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = ({ cert, key, ca }: Contents): void => {
    for (const [name, text] of Object.entries({
      "broker.crt": cert,
      "broker.key": key,
      "ca.crt": ca,
    })) {
      if (text !== undefined) writeFileSync(join(folder, name), text);
    }
  };
  write({ ...good, ca: ours.cert, ...first });
  const settings = Object.assign(
    { "node.id": 1, "data.dir": folder, ...more?.(join(folder, "ca.crt")) },
    ...names.map((name) => tlsSettings(name, folder, "required")),
  );
  const config = loadBrokerConfig({
    flags: Object.entries(settings).map((pair) => pair.join("=")),
  });
  const timers = new ManualTime();
  let wallMs = Date.now();
  const time = { timers, clock: { wallMs: () => wallMs, monotonicMs: () => wallMs } };
  const logged: string[] = [];
  const logger = { ...silentLogger, warn: (_, text) => logged.push(text), child: () => logger };
  const tls = new TlsFiles(time, logger);
  const listeners = names.map((name) =>
    tls.open(config.listeners[name].tls, { isPeer: name === "peer" }),
  );
  for (const listener of listeners) listener.onChange(() => {});
  const certificateFiles = loadedCertificates(config, tls);
  const metrics = new BrokerMetrics();
  const environment = { steadyTime: time, logger, certificateFiles };
  watchCertificates({ environment, config, metrics, stops: { add() {} } });
  const pass = (days: number): void => {
    wallMs += days * DAY_MS;
    timers.advance(60_000);
  };
  const short = (text: string): string => text.replaceAll(`${folder}/`, "");
  return {
    logged,
    pass,
    renew: (contents: Contents) => (write(contents), timers.advance(2_000)),
    inUse: (part: keyof Contents = "cert") => [
      ...new Set(listeners.map(({ current }) => current[part])),
    ],
    warnings: () => certificateWarnings(certificateFiles(), 1, wallMs).map(short),
    metrics: async () => short(await metrics.registry.metrics()),
  };
}

const saying = (...texts: readonly (string | RegExp)[]) =>
  texts.map((text) => expect.stringMatching(text));

describe.skipIf(!canMakeCertificates("renewals of certificates"))("a broker", () => {
  beforeAll(() => {
    ours = issueAuthority({ name: "ours" });
    theirs = issueAuthority({ name: "theirs" });
    good = issue({ by: ours });
  });

  const pkcs8 = { type: "pkcs8", format: "pem" } as const;
  it.each<[string, () => Contents]>([
    ["it has expired", () => issue({ by: ours, days: [-9, -1] })],
    ["it is not valid before", () => issue({ by: ours, days: [1, 9] })],
    ["does not match certificate's altnames", () => issue({ by: ours, hosts: "DNS:other.test" })],
    ["lacks the purpose clientAuth", () => issue({ by: ours, purposes: "serverAuth" })],
    ["its CA is not in", () => issue({ by: theirs })],
    ["its CA is not in", () => issue({ by: issueAuthority({ name: "ours" }) })],
    ["lacks an intermediate", () => issue({ by: issueAuthority({ by: ours }) })],
    [
      'its CA "CN=authority" has expired',
      () => {
        const by = issueAuthority({ by: ours, days: [-9, -1] });
        const { cert, key } = issue({ by });
        return { cert: cert + by.cert, key };
      },
    ],
    ["does not match the key", () => ({ cert: issue({ by: ours }).cert })],
    [
      "does not match the key",
      () => ({ key: generateKeyPairSync("ed25519").privateKey.export(pkcs8) }),
    ],
    ["no complete certificate", () => ({ cert: "" })],
    ["no complete certificate", () => ({ cert: good.cert.slice(0, 300) })],
    ["TLS cannot load it", () => ({ cert: good.cert + ours.cert.slice(0, 300) })],
    ["no complete, unencrypted key", () => ({ key: "" })],
  ])("keeps its certificate on all listeners, and says: %s", async (reason, contents) => {
    const broker = start();
    broker.renew(contents());
    broker.pass(0);
    expect([broker.inUse(), broker.inUse("key")]).toEqual([[good.cert], [good.key]]);
    expect(broker.warnings()).toEqual(saying(`previous contents of broker.crt.*${reason}`));
    expect(broker.logged).toEqual(["TLS files are not usable; the old ones stay in use"]);
    expect(await broker.metrics()).toContain('renewal_refused{file="broker.crt"} 1');
    const next = issue({ by: ours });
    broker.renew(next);
    expect([broker.inUse(), broker.warnings()]).toEqual([[next.cert], []]);
  });

  it.each<[string, () => string]>([
    ["is empty", () => ""],
    ["no certificate", () => "<html>Not found</html>"],
    ["cut off", () => ours.cert + theirs.cert.slice(0, 300)],
    ["have expired", () => issueAuthority({ days: [-9, -1] }).cert],
    ["own certificate would be refused", () => theirs.cert],
  ])("keeps the CAs of its peer port, and says: %s", (reason, ca) => {
    const broker = start({}, ["peer"]);
    broker.renew({ ca: ca() });
    expect(broker.inUse("ca")).toEqual([ours.cert]);
    expect(broker.warnings()).toEqual(saying(`previous contents of ca.crt.*${reason}`));
  });

  it("takes a certificate when it becomes valid", () => {
    const [broker, early] = [start(), issue({ by: ours, days: [1, 90] })];
    broker.renew(early);
    broker.pass(1.1);
    expect([broker.inUse(), broker.warnings()]).toEqual([[early.cert], []]);
  });

  it("takes a doubtful certificate once its own has expired, and never an empty one", () => {
    const [broker, misnamed] = [start(), issue({ by: ours, hosts: "DNS:a.test", days: [0, 900] })];
    broker.renew({ cert: "" });
    broker.pass(365);
    expect(broker.inUse()).toEqual([good.cert]);
    broker.renew(misnamed);
    expect(broker.inUse()).toEqual([misnamed.cert]);
  });

  it("renews a certificate that never had the advertised name", () => {
    const [first, second] = [1, 2].map(() => issue({ by: ours, hosts: "DNS:brokers.test" }));
    const broker = start(first);
    broker.renew(second);
    expect(broker.inUse()).toEqual([second.cert]);
  });

  it("moves to another CA, with a bundle or in any order without one", () => {
    const next = issue({ by: theirs });
    const ca = theirs.cert;
    const bundled = [{ ca: ours.cert + ca }, next, { ca }];
    for (const steps of [bundled, [{ ...next, ca }], [next, { ca }], [{ ca }, next]]) {
      const broker = start();
      for (const step of steps) broker.renew(step);
      expect([broker.inUse(), broker.inUse("ca"), broker.warnings()]).toEqual([
        [next.cert],
        [ca],
        [],
      ]);
    }
  });

  it("takes a certificate of any CA for clients, whose trust it cannot know", () => {
    const [broker, next] = [start({}, ["client"]), issue({ by: theirs })];
    broker.renew(next);
    expect(broker.inUse()).toEqual([next.cert]);
  });

  it("stops trusting a removed CA while it refuses a certificate", () => {
    const broker = start({ ca: ours.cert + theirs.cert });
    broker.renew({ ...issue({ by: ours, days: [-9, -1] }), ca: ours.cert });
    expect([broker.inUse(), broker.inUse("ca")]).toEqual([[good.cert], [ours.cert]]);
  });

  it.each([
    [1, 0.1],
    [90, 9],
    [730, 30],
  ])("warns of a certificate for %d days when %d are left", async (lifetime, left) => {
    const broker = start(issue({ by: ours, days: [0, lifetime] }));
    broker.pass(lifetime - left - 0.01);
    expect([broker.warnings(), broker.logged]).toEqual([[], []]);
    expect(await broker.metrics()).toContain('certificate_expiring{file="broker.crt"} 0');
    broker.pass(0.02);
    expect(broker.warnings()).toEqual(
      saying('^broker 1: the certificate "CN=broker" in broker.crt expires in'),
    );
    expect(await broker.metrics()).toContain('certificate_expiring{file="broker.crt"} 1');
    broker.pass(left);
    expect(broker.warnings()).toEqual(saying("expired on .* UTC: renew it"));
    expect(broker.logged).toEqual(saying("expires in", "expired on"));
  });

  it("logs a warning once a day", () => {
    const broker = start(issue({ by: ours, days: [-300, 5.5] }));
    for (let count = 0; count < 8; count++) broker.pass(0.25);
    expect(broker.logged).toEqual(saying("in 5 days", "in 4 days", "in 3 days"));
  });

  it("warns of an intermediate CA in its chain, also after that has expired", () => {
    const by = issueAuthority({ name: "middle", by: ours, days: [-2_000, 80] });
    const { cert, key } = issue({ by });
    const broker = start({ cert: cert + by.cert, key });
    expect(broker.warnings()).toEqual(
      saying('CA certificate "CN=middle" in broker.crt expires in 79 days'),
    );
    broker.pass(81);
    expect(broker.warnings()).toEqual(saying('"CN=middle" in broker.crt expired'));
  });

  it("warns of the old CA of a bundle until it expires, and afterwards only if it depends on it", () => {
    const old = issueAuthority({ name: "old", days: [-900, 10] });
    const ca = old.cert + ours.cert;
    const [moved, unmoved] = [start({ ca }), start({ ...issue({ by: old }), ca })];
    expect(moved.warnings()).toEqual(saying('"CN=old" in ca.crt expires .* then remove it$'));
    expect(unmoved.warnings()).toEqual(saying("the broker's certificate that depends on it$"));
    for (const broker of [moved, unmoved]) broker.pass(11);
    expect([moved.warnings(), unmoved.warnings()]).toEqual([
      [],
      saying('"CN=old" in ca.crt expired'),
    ]);
  });

  it("ignores a CA that was renewed with its key, and the public CAs of a bundle", () => {
    const old = issueAuthority({ name: "ours", key: ours.key, days: [-900, 10] });
    const broker = start({
      ...issue({ by: old, days: [0, 2_900] }),
      ca: [old.cert, ours.cert, ...rootCertificates].join("\n"),
    });
    expect(broker.warnings()).toEqual([]);
    broker.pass(2_800);
    expect(broker.warnings()).toEqual([]);
  });

  const url = "https://127.0.0.1:1/";
  it.each<[string, (path: string) => object, string]>([
    [
      "the object store",
      (path) => ({
        "remote.storage.url": "s3://logs",
        "remote.storage.endpoint": url,
        "remote.storage.ca.file": path,
      }),
      "replace it, and restart the broker$",
    ],
    [
      "the schema registry",
      (path) => ({
        "console.mode": "read-only",
        "console.schema.registry.url": url,
        "console.schema.registry.ca.file": path,
      }),
      "replace it, and restart the broker$",
    ],
    [
      "NODE_EXTRA_CA_CERTS",
      (path) => {
        vi.stubEnv("NODE_EXTRA_CA_CERTS", path);
        onTestFinished(() => void vi.unstubAllEnvs());
        return { "remote.storage.url": "s3://logs", "remote.storage.endpoint": url };
      },
      "replace it, and restart the broker$",
    ],
    [
      "the OAuth issuer",
      (path) => ({
        "access.oauth.issuer": url,
        "access.oauth.audience": "logs",
        "access.oauth.jwks.url": url,
        "access.oauth.jwks.ca.file": path,
      }),
      "replace it$",
    ],
  ])("warns of the CA of %s, for as long as it uses that", (_, settings, advice) => {
    const broker = start({ ca: issueAuthority({ days: [-900, -1] }).cert }, [], settings);
    expect(broker.warnings()).toEqual(saying(`in ca.crt expired on .*: ${advice}`));
    broker.renew({ ca: ours.cert });
    expect(broker.warnings()).toHaveLength(advice.includes("restart") ? 1 : 0);
  });
});
