// A target decides about a relayed client as it would about that client's own connection.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, type Stratalog } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  makeUserCertificate,
  pemOf,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";
import { grants, PASSWORD } from "../../kit/clusters/enforced-cluster.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { metricOf } from "../../kit/clusters/hidden-cluster.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { RawConnection } from "../../kit/clusters/raw-connection.ts";

describe.runIf(canMakeCertificates("the identity of relayed clients"))("with TLS", () => {
  let directory: string;
  let cluster: ProcessCluster;
  let root: Stratalog;
  let externalPorts: number[];
  const own = () => join(directory, "own");
  const other = () => join(directory, "other");

  function shown(folder?: string, name = "user-ann") {
    const ca = pemOf(own(), "ca.crt");
    if (folder === undefined) return { ca };
    return { ca, cert: pemOf(folder, `${name}.crt`), key: pemOf(folder, `${name}.key`) };
  }

  function toEntry(tls: object): RawConnection {
    return new RawConnection(cluster.broker(1).plan.clientPort, tls);
  }

  async function userAt(connection: RawConnection, target: number, headers = {}): Promise<string> {
    const named = { "stratalog-broker": target, ...headers };
    const { response, error } = await connection.call("AccessService", "DescribeAccess", {}, named);
    return response?.user ?? error?.message;
  }

  /** Makes NAME.crt with the subject `subject`, signed by ISSUER.key of the same folder. */
  function issue(name: string, subject: string, issuer: string, ext: string): void {
    const folder = own();
    const openssl = (line: string) =>
      execFileSync("openssl", line.split(" "), { cwd: folder, stdio: "pipe" });
    writeFileSync(join(folder, "ext"), ext);
    const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
    openssl(`req -new ${key} -subj /CN=${subject} -out ${name}.csr`);
    const signer = `-CA ${issuer}.crt -CAkey ${issuer}.key -CAcreateserial`;
    openssl(`x509 -req -in ${name}.csr ${signer} -days 2 -extfile ext -out ${name}.crt`);
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "stratalog-relay-"));
    for (const folder of [own(), other()]) {
      mkdirSync(folder);
      makeCertificates(folder);
      makeUserCertificate(folder, "ann");
    }
    const both = join(directory, "both.crt");
    writeFileSync(both, pemOf(own(), "ca.crt") + pemOf(other(), "ca.crt"));
    const settings = {
      ...tlsSettings("peer", own(), "required"),
      ...tlsSettings("client", own(), "optional"),
    };
    cluster = await ProcessCluster.create({ brokers: 3, settings });
    externalPorts = await freePorts(3);
    const differences = [
      { "listeners.client.tls.ca.file": both },
      tlsSettings("external", own(), "none"),
      { "listeners.client.tls.client.auth": "required" },
    ];
    cluster.brokers.forEach(({ plan }, at) => {
      Object.assign(
        plan.settings,
        { "listeners.external.port": externalPorts[at] },
        differences[at],
      );
    });
    await cluster.startAll();
    const options = { brokers: cluster.addresses, tls: shown(own()) };
    await using first = connect(options);
    await first.access().init({ name: "adm", password: PASSWORD });
    root = connect({ ...options, auth: { user: "adm", password: PASSWORD } });
    await root.access().createUser({ name: "ann", grants: grants("describe cluster") });
    await root.access().createUser({ name: "bob" });
  });
  afterAll(async () => {
    await root.close();
    await cluster[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });

  it("the user is that of the client's certificate, and never that of the entry's", async () => {
    expect(await userAt(toEntry(shown(own())), 2)).toBe("ann");
    expect(await userAt(toEntry(shown()), 2)).toBe("anonymous");
  });

  it("a certificate of an intermediate CA counts", async () => {
    issue("middle", "middle", "ca", "basicConstraints=CA:TRUE");
    issue("leaf", "ann", "middle", "extendedKeyUsage=clientAuth");
    const tls = {
      ...shown(own(), "leaf"),
      cert: pemOf(own(), "leaf.crt") + pemOf(own(), "middle.crt"),
    };
    const first = toEntry(tls);
    const [, socket] = await once(first.session, "connect");
    const [session] = await once(socket, "session");
    expect(await userAt(first, 2)).toBe("ann");
    // A resumed TLS session has the client's certificate, but not its chain.
    expect(await userAt(toEntry({ ...tls, session }), 2)).toBe("ann");
  });

  it("a target refuses what its own listener would have refused", async () => {
    const ofOtherCa = toEntry(shown(other()));
    expect(await userAt(ofOtherCa, 1)).toBe("ann");
    expect(await userAt(ofOtherCa, 2)).toMatch(/does not trust the CA of the client's certificate/);
    expect(await userAt(toEntry(shown()), 3)).toMatch(/listener client needs a client certificate/);
    const plain = new RawConnection(externalPorts[0]!);
    expect(await userAt(plain, 2)).toMatch(/its listener external needs TLS/);
    expect(await userAt(plain, 3)).toBe("anonymous");
  });

  it("in mode enforce, a stranger makes the entry open no connection", async () => {
    await root.access().setMode("enforce");
    const { token } = await root.access().createToken();
    const countOf = () => metricOf(cluster.broker(2), "stratalog_client_connections", token);
    const before = await countOf();
    const strangers = Array.from({ length: 20 }, () => toEntry(shown()));
    for (const [at, connection] of strangers.entries()) {
      const headers = at % 2 === 0 ? {} : { authorization: "Bearer slt_wrong" };
      const named = { "stratalog-broker": 2, ...headers };
      const { error } = await connection.call("AccessService", "DescribeAccess", {}, named);
      expect(error?.code).toBe("AUTHENTICATION_FAILED");
    }
    expect(await countOf()).toBeLessThan(before + 10);
  });

  it("a user's quota counts at the target, and disabling the user closes the connection", async () => {
    await root.access().setQuota("bob", { connections: 1 });
    const { token } = await root.access().createToken({ user: "bob" });
    const headers = { authorization: `Bearer ${token}` };
    const first = toEntry(shown());
    expect(await userAt(first, 2, headers)).toBe("bob");
    expect(await userAt(toEntry(shown()), 2, headers)).toMatch(/connections/);
    expect(await userAt(toEntry(shown()), 1, headers)).toBe("bob");
    await root.access().disableUser("bob");
    await eventually("the connection is closed", () => first.session.destroyed);
  });

  it("a client with TLS is not relayed over a peer port without it", async () => {
    const settings = tlsSettings("client", own(), "none");
    await using weak = await startTestCluster({ brokers: 2, settings });
    const connection = new RawConnection(Number(weak.addresses[0].split(":")[1]), shown());
    expect(await connection.reach(2)).toMatch(/relayed only if the peer port has TLS/);
  });
});
