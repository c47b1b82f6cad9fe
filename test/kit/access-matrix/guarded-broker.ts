import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { grantsOf } from "@stratalog/services/testing";
import { startTestCluster } from "@stratalog/testing";
import { eventually } from "../waits/eventually.ts";
import { pemOf, tlsSettings } from "../clusters/certificates.ts";
import { freePorts } from "../clusters/free-ports.ts";
import type { Subject } from "./row.ts";
import { Visitor } from "./visitor.ts";

export type GuardedBroker = Awaited<ReturnType<typeof startGuardedBroker>>;

/**
 * One broker in this process, in mode enforce, with all three listeners for clients. With
 * `relayed`, it has TLS and is the entry to two more, and all three advertise a dead address.
 */
export async function startGuardedBroker(relayed?: {
  readonly certificates: string;
  /** Puts a proxy between the visitors and the entry's port, and returns its own port. */
  readonly startProxy?: (entry: number) => Promise<number>;
}) {
  const settings = {
    "group.initial.rebalance.delay.ms": 0,
    // Visitors never retry, so a pause of this process must not end their connections.
    "connection.handshake.timeout.ms": 60_000,
  };
  const cluster = await startTestCluster(
    relayed === undefined
      ? { settings }
      : { brokers: 3, settings: { ...settings, ...(await hiddenSettings(relayed.certificates)) } },
  );
  const portOf = (address = "") => Number(/:(\d+)/.exec(address)![1]);
  const ports = {
    client: portOf(cluster.addresses[0]),
    kafka: portOf(cluster.kafkaAddresses[0]),
    http: portOf(cluster.consoleUrls[0]),
  };
  if (relayed?.startProxy) ports.client = await relayed.startProxy(ports.client);
  const tls = relayed && { ca: pemOf(relayed.certificates, "ca.crt") };
  const options = {
    brokers: cluster.addresses.slice(0, 1),
    ...(tls && { tls }),
    logger: silentLogger,
  };
  const visitor = (token?: string) =>
    new Visitor(ports, token, tls && { ...tls, targets: [2, 3, 1] });
  const password = "correct horse";
  await using first = connect(options);
  await first.access().init({ name: "adm", password });
  const root = connect({ ...options, auth: { user: "adm", password } });
  const access = root.access();
  await access.setMode("enforce");
  const owner = visitor((await access.createToken()).token);
  return {
    ports,
    root,
    visitor,
    /** The administrator. */
    owner,
    /** Creates a user with grants such as "read topic pay*", and returns its token. */
    async tokenOf(user: string, grants: readonly string[]): Promise<string> {
      await access.createUser({ name: user, grants: grantsOf(...grants) });
      return (await access.createToken({ user })).token;
    },
    /** Creates what is missing of a topic with a record, a queue, a group, an id and a user. */
    async provide(name: string): Promise<Subject> {
      const id = { transactionalId: name };
      await owner.grpc("AccessService", "changeUser", { name, create: true });
      await root
        .admin()
        .createTopic({ name, partitions: 1, replicationFactor: 1, ifNotExists: true });
      await root.admin().createQueue({ name, from: "earliest", ifNotExists: true });
      await untilServed(owner, "ProduceService", "produce", { topic: name, records: [{}] });
      await untilServed(owner, "GroupService", "findCoordinator", { groupId: name });
      await untilServed(owner, "GroupService", "commitOffsets", {
        groupId: name,
        offsets: [{ topic: name }],
      });
      await untilServed(owner, "TransactionService", "findTransactionCoordinator", id);
      await untilServed(owner, "TransactionService", "initTransactions", id);
      const { wire } = await owner.grpc("AdminService", "describeTopic", { name });
      return { name, topicId: /[\da-f]{8}-[\da-f-]{27}/.exec(wire)![0] };
    },
    async [Symbol.asyncDispose](): Promise<void> {
      owner[Symbol.dispose]();
      await root.close();
      await cluster.stop();
    },
  };
}

async function hiddenSettings(certificates: string) {
  const [deadPort = 0] = await freePorts(1);
  return {
    ...tlsSettings("client", certificates, "none"),
    ...tlsSettings("peer", certificates, "required"),
    "listeners.client.advertised.port": deadPort,
  };
}

/** A new partition refuses calls until it has a leader. */
async function untilServed(visitor: Visitor, ...call: Parameters<Visitor["grpc"]>): Promise<void> {
  await eventually(
    `${call[1]} is served`,
    async () => (await visitor.grpc(...call)).errors.length === 0,
  );
}

/** A well-formed token of a user that no broker has made. */
export function forgedToken(prefix: "slt_" | "sls_", user: string): string {
  return prefix + Buffer.from(`${user} 1234567890123456 ${"x".repeat(43)}`).toString("base64url");
}
