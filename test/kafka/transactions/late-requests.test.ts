// The rule about late requests, with real clients: it keeps a delayed request out of the next
// transaction (KAFKA-17754), and no client fails by it when its connection or coordinator changes.
import { setTimeout as delay } from "node:timers/promises";
import { connect, type Stratalog } from "@stratalog/client";
import { type Api, endTxnApi, produceApi, txnOffsetCommitApi } from "@stratalog/kafka-protocol";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import {
  goClients,
  javaClients,
  type KafkaClient,
  KAFKAJS,
  NODE_CLIENTS,
  pythonClients,
} from "../scenarios/clients.ts";
import {
  builtGoClients,
  builtJavaClients,
  pythonWithClients,
} from "../../kit/outside/kafka/installed-clients.ts";
import { TransactingClient } from "../scenarios/transacting-client.ts";
import { type Delivery, RequestTraps } from "./request-traps.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "transactions of Kafka's clients with late requests and changing connections",
  reason: "they need Python 3.15, Go 1.27, Java 25 and Maven 3.10: STRATALOG_REQUIRE=kafka-clients",
});
const clients = isPossible
  ? [
      ...NODE_CLIENTS,
      ...pythonClients(await pythonWithClients()),
      ...goClients(await builtGoClients()),
      // The last client of Kafka 3 has only the first protocol of transactions.
      ...javaClients(await builtJavaClients(["3.9.2", "4.4.0"])),
    ].filter(({ onlyReadsTransactions }) => onlyReadsTransactions !== true)
  : [];
const BROKER_IDS = [1, 2, 3];
/** Time for a client to notice that an idle connection has ended. */
const NOTICE_MS = 2_000;
/** Leaders change only when a test moves them. */
const SETTINGS = {
  "group.initial.rebalance.delay.ms": 0,
  "auto.leader.rebalance.enable": "false",
  "raft.election.ms": 5_000,
  "groups.topic.num.partitions": 1,
};
/** It fails when a request gets no answer, and its successor has another epoch. */
const NEVER_REPEAT = ["kafkajs"];
/** It looks its coordinator up once. */
const NEVER_LOOK_AGAIN = ["platformatic"];
const SECOND_PROTOCOL = ["java-4.4.0", "franz"];
const FIRST_PROTOCOL = clients
  .map(({ name }) => name)
  .filter((name) => !SECOND_PROTOCOL.includes(name));

let cluster: ProcessCluster;
let sdk: Stratalog;
const traps = new RequestTraps();
const proxies: TcpBalancer[] = [];
const proxyAddresses: string[] = [];
let runs: readonly Run[] = [];

/** One client's program for all tests, on a topic of its own. */
class Run extends TransactingClient {
  readonly name: string;
  readonly #topic: string;
  #committed = "";
  #offset = 0;

  constructor(client: KafkaClient) {
    super(client, proxyAddresses.join(), topicOf(client));
    this.name = client.name;
    this.#topic = topicOf(client);
  }

  /** The step that commits the group's next offset. */
  nextOffset(): string {
    return `offset ${++this.#offset}`;
  }

  /** Does steps of which one loses a request and repeats it. */
  async losing(api: Api, ...steps: readonly string[]): Promise<Delivery> {
    const [deliver] = await Promise.all([traps.holdNext(api, this.#topic), this.do(...steps)]);
    return deliver;
  }

  /** Checks the values that were committed since the last check, and the group's offset. */
  async expectCommitted(values: string): Promise<void> {
    this.#committed += values;
    let read = "";
    for await (const record of sdk.replay({ topic: this.#topic })) read += record.text();
    expect(read, this.name).toBe(this.#committed);
    if (this.#offset === 0) return;
    const offset = async () => (await sdk.admin().describeGroup(this.#topic)).offsets[0]?.offset;
    await eventually(
      `${this.name} has offset ${this.#offset}`,
      async () => Number(await offset()) === this.#offset,
    );
  }
}

function topicOf({ name }: Pick<KafkaClient, "name">): string {
  return `${name}-late`;
}

/** Does the same with each client but those left out, and reports every one that fails. */
async function withAllBut(
  names: readonly string[],
  work: (run: Run) => Promise<unknown>,
): Promise<void> {
  const outcomes = await Promise.allSettled(
    runs.filter(({ name }) => !names.includes(name)).map(work),
  );
  const failures = outcomes.flatMap((one) => (one.status === "rejected" ? [one.reason] : []));
  if (failures.length > 0) throw new Error(failures.join("\n"));
}

/** Moves every leadership to one broker. Connections stay open. */
async function leadAllAt(leaderId: number): Promise<void> {
  const admin = sdk.admin();
  await admin.endDrain(leaderId);
  for (const id of BROKER_IDS.filter((one) => one !== leaderId)) {
    await admin.startDrain(id, 600_000);
    await eventually(`broker ${id} leads nothing`, async () => {
      return (await admin.describeDrain(id)).leaderCount === 0;
    });
  }
}

describe.skipIf(!isPossible)("behind a proxy", () => {
  beforeAll(async () => {
    cluster = await ProcessCluster.create({ brokers: 3, servesKafka: true, settings: SETTINGS });
    for (const { plan } of cluster.brokers) {
      const proxy = await TcpBalancer.start([Number(plan.settings["listeners.kafka.port"])], {
        carry: traps.carry,
        // franz-go takes a connection that is closed at once for a lack of TLS, and leaves its group.
        waitsForServer: true,
      });
      Object.assign(plan.settings, { "listeners.kafka.advertised.port": proxy.port });
      proxies.push(proxy);
      proxyAddresses.push(proxy.address);
    }
    await cluster.startAll();
    sdk = connect({ brokers: cluster.addresses });
    for (const client of clients)
      await sdk.admin().createTopic({ name: topicOf(client), partitions: 1 });
    // The first use makes the topics of both coordinators.
    await using first = new TransactingClient(KAFKAJS, proxyAddresses.join(), topicOf(KAFKAJS));
    await first.do("begin", "offset 0", "abort");
    await leadAllAt(1);
    runs = clients.map((client) => new Run(client));
    await withAllBut([], async (run) => {
      await run.do("begin", "send 1", "send 2", "send 3", "send 4", "commit");
      await run.expectCommitted("1234");
    });
  });

  afterAll(async () => {
    await Promise.all(runs.map((run) => run.kill()));
    await Promise.all(proxies.map((proxy) => proxy[Symbol.asyncDispose]()));
    await sdk?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  it("a late commit does not commit the next transaction", async () => {
    await withAllBut(NEVER_REPEAT, async (run) => {
      const deliver = await run.losing(endTxnApi, "begin", "send a", "commit");
      await run.do("begin", "send x");
      await deliver();
      await run.do("abort");
      await run.expectCommitted("a");
    });
  });

  it("a late abort does not tear the next transaction", async () => {
    await withAllBut(NEVER_REPEAT, async (run) => {
      const deliver = await run.losing(endTxnApi, "begin", "send x", "abort");
      await run.do("begin", "send b");
      await deliver();
      await run.do("send c", "commit");
      await run.expectCommitted("bc");
    });
  });

  it("late offsets do not replace those of the next transaction", async () => {
    await withAllBut(NEVER_REPEAT, async (run) => {
      const deliver = await run.losing(
        txnOffsetCommitApi,
        "begin",
        "send d",
        run.nextOffset(),
        "commit",
      );
      await run.do("begin", "send e", run.nextOffset());
      await deliver();
      await run.do("commit");
      await run.expectCommitted("de");
    });
  });

  it("in the second protocol each transaction has an epoch, which keeps a late batch out", async () => {
    await withAllBut(FIRST_PROTOCOL, async (run) => {
      const epoch = async () => (await sdk.admin().describeTransaction(topicOf(run))).epoch;
      const first = await epoch();
      const deliver = await run.losing(produceApi, "begin", "send x", "abort");
      await deliver();
      await run.do("begin", "send j", "commit");
      await run.expectCommitted("j");
      expect(await epoch(), run.name).toBe(first + 2);
    });
  });

  it("in the second protocol a producer goes on after its coordinator has aborted", async () => {
    await withAllBut(FIRST_PROTOCOL, async (run) => {
      await run.do("begin", "send x");
      await sdk.admin().abortTransaction(topicOf(run));
      await run.do("abort", "begin", "send k", run.nextOffset(), "commit");
      await run.expectCommitted("k");
    });
  });

  it("every client goes on when its idle connections are closed", async () => {
    await withAllBut([], (run) => run.do("begin"));
    for (const stepOf of [() => "send f", (run: Run) => run.nextOffset(), () => "commit"]) {
      for (const proxy of proxies) void proxy.hangUp();
      await delay(NOTICE_MS);
      await withAllBut([], (run) => run.do(stepOf(run)));
    }
    await withAllBut([], (run) => run.expectCommitted("f"));
  });

  it("clients go on when their coordinators move", async () => {
    await withAllBut(NEVER_LOOK_AGAIN, (run) => run.do("begin", "send g"));
    await leadAllAt(2);
    await withAllBut(NEVER_LOOK_AGAIN, (run) => run.do(run.nextOffset()));
    // The connections to this broker are older than its new leadership.
    await leadAllAt(1);
    await withAllBut(NEVER_LOOK_AGAIN, async (run) => {
      await run.do("commit");
      await run.expectCommitted("g");
    });
  });

  it("a late commit has no effect at a coordinator that has come back", async () => {
    const leftOut = [...NEVER_REPEAT, ...NEVER_LOOK_AGAIN];
    const deliveries: Delivery[] = [];
    await withAllBut(leftOut, async (run) => {
      deliveries.push(await run.losing(endTxnApi, "begin", "send h", "commit"));
    });
    await leadAllAt(2);
    await withAllBut(leftOut, (run) => run.do("begin", "send x"));
    await leadAllAt(1);
    await Promise.all(deliveries.map((deliver) => deliver()));
    await withAllBut(leftOut, async (run) => {
      await run.do("abort");
      await run.expectCommitted("h");
    });
  });

  it("clients commit after their coordinator has restarted", async () => {
    await withAllBut(NEVER_LOOK_AGAIN, (run) => run.do("begin", "send i"));
    await leadAllAt(2);
    await cluster.broker(1).kill();
    await cluster.broker(1).start();
    await leadAllAt(1);
    await withAllBut(NEVER_LOOK_AGAIN, async (run) => {
      await run.do("commit");
      await run.expectCommitted("i");
    });
  });
});
