import { CodedError } from "@stratalog/base";
import { json, type Stratalog } from "@stratalog/client";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import type { QueueWorld } from "../queue-world.ts";
import type { JobQuery, SimResult } from "../rules/outcome-ledger.ts";

type Call = "wait" | "get" | "result" | "history";

const PAUSE_MS_MAX = 300;

const openQueue = (log: Stratalog, name: string) => log.queue({ name, result: json<SimResult>() });

/** Asks what has become of the jobs of one queue, before and after they end. */
export class JobCaller {
  /** The calls that have not ended. */
  readonly open = new Set<JobQuery>();
  readonly #run: QueueWorld;
  readonly #process: ClientProcess;
  readonly #queue: ReturnType<typeof openQueue>;

  constructor(run: QueueWorld, process: ClientProcess, name: string) {
    this.#run = run;
    this.#process = process;
    this.#queue = openQueue(process.sdk(), name);
  }

  /** Resolves once the faults have ended. */
  async askDuringFaults(): Promise<void> {
    const { world, jobs } = this.#run;
    const { dice } = world;
    for (let next = 0; world.isStormy;) {
      for (; next < jobs.stored.length; next++) if (dice.oneIn(2)) this.#ask(next, "wait");
      if (next > 0) this.#ask(dice.below(next), dice.pick(["wait", "get", "result"]));
      await this.#process.sleep(dice.below(PAUSE_MS_MAX));
    }
  }

  askAboutAll(): void {
    for (const offset of this.#run.jobs.stored.keys()) this.#ask(offset, "result");
    if (this.#run.shape.keepsResults) this.#ask(0, "history");
  }

  #ask(offset: number, call: Call): void {
    const { world } = this.#run;
    const query = { name: this.#queue.name, offset, askedMs: world.nowMs };
    this.open.add(query);
    const { isStormy } = world;
    const asking = this.#call(query, call).catch((error: unknown) => {
      if (expectedCode(error) !== "QUEUE_NOT_FOUND" && !isStormy) throw error;
    });
    world.spawn(asking.finally(() => this.open.delete(query)));
  }

  async #call(query: JobQuery, call: Call): Promise<void> {
    const { outcomes, shape } = this.#run;
    const address = `0/${query.offset}`;
    if (call === "get") {
      const outcome = (await this.#queue.get(address))?.outcome;
      if (outcome !== undefined) outcomes.checkOutcome(query, outcome);
    } else if (call === "wait" || !shape.keepsResults) {
      outcomes.checkOutcome(query, (await this.#queue.wait(address)).outcome);
    } else if (call === "history") {
      for (const { offset, result } of await this.#queue.history()) {
        outcomes.checkResult({ ...query, offset: Number(offset) }, result);
      }
    } else {
      await this.#queue.result(address).then(
        (result) => outcomes.checkResult(query, result),
        (error: unknown) => this.#checkRejection(query, error),
      );
    }
  }

  #checkRejection(query: JobQuery, error: unknown): void {
    const outcome = CodedError.is(error) ? error.details["outcome"] : undefined;
    if (typeof outcome !== "string") throw error;
    if (outcome === "done") this.#run.outcomes.checkResult(query, undefined);
    else this.#run.outcomes.checkOutcome(query, outcome);
  }
}
