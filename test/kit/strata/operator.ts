import assert from "node:assert/strict";
import { DEADLINES } from "@stratalog/base/testing";
import type { Admin, TopicDescription } from "@stratalog/client";
import { startStrata } from "./strata-process.ts";
import type { BrokerProcess } from "../clusters/broker-process.ts";
import { eventually } from "../waits/eventually.ts";
import type { ProcessCluster } from "../clusters/process-cluster.ts";

/** Changes a cluster of processes by the command line, and looks at it through the SDK. */
export class Operator {
  readonly #cluster: ProcessCluster;
  readonly #admin: Admin;
  readonly #show: (terminal: string) => void;

  constructor(cluster: ProcessCluster, admin: Admin, show: (terminal: string) => void = () => {}) {
    this.#cluster = cluster;
    this.#admin = admin;
    this.#show = show;
  }

  /** Runs `strata` with the address of the first broker that runs. Resolves with its output. */
  async run(command: string, exitCode = 0): Promise<string> {
    const first = this.#cluster.brokers.find(({ isRunning }) => isRunning);
    const program = startStrata(command.split(" "), { STRATALOG_BROKERS: first?.address ?? "" });
    const limit = setTimeout(() => program.child.kill("SIGINT"), DEADLINES.waitMs);
    const { code, stdout, stderr } = await program.finished;
    clearTimeout(limit);
    const terminal = `$ strata ${command}\n${stdout}${stderr}`.trimEnd();
    assert.equal(code, exitCode, `exit code ${code} of\n${terminal}`);
    if (!command.endsWith("--json")) this.#show(terminal);
    return stdout;
  }

  /** Starts a new broker with the seeds that `cluster add` gives, on ports that are free. */
  async addBroker(id: number): Promise<BrokerProcess> {
    const settings = await this.run(`cluster add ${id} --host 127.0.0.1 --json`);
    const broker = await this.#cluster.add(id, (JSON.parse(settings) as { seeds: string[] }).seeds);
    await broker.start();
    return broker;
  }

  /** All topics, the cluster's own included. */
  async topics(): Promise<readonly TopicDescription[]> {
    const listed = await this.#admin.listTopics({ includeInternal: true });
    return Promise.all(listed.map(({ name }) => this.#admin.describeTopic(name)));
  }

  /** Waits until every partition and the controller have settled on exactly these brokers. */
  async allOn(ids: readonly number[]): Promise<void> {
    const isThere = (brokers: readonly number[]): boolean =>
      brokers.length === ids.length && ids.every((id) => brokers.includes(id));
    await eventually(`everything is on brokers ${ids.join(", ")}`, async () => {
      const { brokers } = await this.#admin.describeCluster();
      const voters = brokers.filter((each) => each.isControllerVoter).map((each) => each.brokerId);
      const partitions = (await this.topics()).flatMap((topic) => topic.partitions);
      return (
        isThere(voters) &&
        partitions.every(({ replicas, move }) => move === undefined && isThere(replicas))
      );
    });
  }
}
