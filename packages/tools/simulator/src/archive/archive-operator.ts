import { unreachable } from "@stratalog/base";
import { Dice } from "../kernel/dice.ts";
import type { ArchiveRun } from "./archive-run.ts";
import type { Order } from "./archive-shape.ts";

const PAUSE_MS = 3_000;
const TIMEOUT_MS = 500;
const CLUSTER_IDS_MAX = 3;

/** Deletes records, changes the topic's settings, and gives the cluster a new id. */
export class ArchiveOperator {
  readonly #run: ArchiveRun;
  readonly #dice: Dice;

  constructor(run: ArchiveRun) {
    this.#run = run;
    this.#dice = new Dice(run.kernel.random.fork("operator"));
  }

  /** Resolves once faults have ended. */
  async run(): Promise<void> {
    const [run, dice] = [this.#run, this.#dice];
    const { orders } = run.shape;
    for (;;) {
      await run.sleep(dice.below(PAUSE_MS));
      if (run.isCalm) return;
      if (!run.topic.newest.settings.isOn && !dice.oneIn(3)) await this.#give("switch");
      else if (orders.length > 0) await this.#give(dice.pick(orders));
    }
  }

  async #give(order: Order): Promise<void> {
    const { kernel, topic, coverage, history } = this.#run;
    const { isOn, generation, isPaused, keepsLocalCopy } = topic.newest.settings;
    kernel.note(`order ${order}`);
    switch (order) {
      case "delete":
        return await this.#delete();
      case "switch":
        if (isOn) coverage.add("turned off");
        else if (history.endOffset > history.startOffset) coverage.add("turned on for data");
        return topic.change(isOn ? { isOn: false, generation: generation + 1 } : { isOn: true });
      case "pause":
        return topic.change({ isPaused: !isPaused });
      case "drop index":
        if (keepsLocalCopy) coverage.add("index dropped");
        return topic.change({ keepsLocalCopy: false });
      case "new id":
        return this.#renew();
      case "take over":
        if (topic.clusterIds.length > 1) coverage.add("taken over");
        return topic.takeOver();
      default:
        return unreachable(order, "order");
    }
  }

  async #delete(): Promise<void> {
    const { history, topic, coverage } = this.#run;
    const { startOffset, endOffset } = history;
    const share = this.#dice.pick([0.1, 0.3, 0.6, 1]);
    const before = startOffset + Math.ceil((endOffset - startOffset) * share);
    const outcome = await this.#run.call(TIMEOUT_MS, ({ replica }) =>
      replica.deleteRecords({ before, timeoutMs: TIMEOUT_MS }),
    );
    if ("value" in outcome && !topic.clusterIds.every((id) => topic.mayDeleteUnder(id))) {
      coverage.add("deletion without a take-over");
    }
  }

  /** As after a recovery: all brokers stop, and go on with their disks under another id. */
  #renew(): void {
    const { cluster, topic, coverage, shape } = this.#run;
    if (topic.clusterIds.length === CLUSTER_IDS_MAX) return;
    coverage.add("new id");
    for (const member of cluster.members) cluster.crash(member);
    topic.clusterIds = [`cluster-${topic.clusterIds.length + 1}`, ...topic.clusterIds];
    if (shape.orders.includes("take over") && this.#dice.oneIn(2)) topic.takeOver();
    for (const { id } of cluster.members) topic.inform(id);
    this.#run.boot();
  }
}
