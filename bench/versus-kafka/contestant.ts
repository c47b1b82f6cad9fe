import { CALLERS_PER_PROCESS, type Step } from "../kafka/step.ts";
import { PARTITION_COUNT, type Target, temporaryTopic } from "../kafka/target.ts";
import {
  type Cost,
  costOf,
  figuresOf,
  type Measured,
  measureLatency,
  measureWork,
  type Pairing,
  runStep,
  type Work,
} from "../kafka/workload.ts";
import { whole } from "../report/figure.ts";
import { quietMachine } from "../sides/quiet-machine.ts";
import type { ClientProcesses } from "./client-processes.ts";
import type { Column } from "./columns.ts";
import {
  CALLERS,
  isRead,
  type Log,
  READS,
  type Read,
  type RowName,
  readTitleOf,
  titleOf,
  WORKS,
} from "./rows.ts";
import { countStored } from "./stored-batches.ts";

const STEP_MS = 2_000;
/** With many partitions the first and the last requests take longer. */
const WIDE_STEP_MS = 3_000;
const PACED_COUNT = 6_000;

interface Setting {
  readonly processes: ClientProcesses;
  readonly target: Target;
  /** The largest batch of Kafka's clients. */
  readonly batchBytes: number;
  /** Multiplies the times, and the records of the logs. */
  readonly scale: number;
}

/** Runs the rows of one column of the table. */
export class Contestant {
  readonly column: Column;
  readonly target: Target;
  /** A row that fails is left empty, so that the others keep their figures. */
  readonly failures = new Set<string>();
  /** What each written log holds, for the report. */
  readonly notes: string[] = [];
  readonly #setting: Setting;
  /** For each written log, a step with its topic and its number of records. */
  readonly #logs = new Map<Log, Step>();

  constructor(column: Column, setting: Setting) {
    this.column = column;
    this.target = setting.target;
    this.#setting = setting;
  }

  /** Writes the logs that these rows read. Their topics stay until the cluster ends. */
  async writeLogs(rows: readonly RowName[]): Promise<void> {
    const reads = this.ownRows(rows).filter(isRead);
    for (const log of new Set(reads.map((row) => READS[row].log))) {
      await this.#attempt(log.name, () => this.#writeLog(log));
    }
  }

  /** Each row that writes gets a new topic, unless one is given. */
  async measure(rows: readonly RowName[], topic?: string): Promise<Measured> {
    const measured: Measured = {};
    const costs = new Map<string, Cost>();
    const measureRow = (row: RowName): Promise<Measured> => {
      if (row === "latency") return measureLatency(this.#pairing, this.#scaled(PACED_COUNT));
      if (row === "callers") return this.#measureCallers();
      return isRead(row)
        ? this.#measureRead(READS[row])
        : this.#measureWork(WORKS[row], costs, topic);
    };
    for (const row of this.ownRows(rows)) {
      Object.assign(measured, await this.#attempt(row, () => measureRow(row)));
    }
    return measured;
  }

  /** Those of the rows that this column has. */
  ownRows(rows: readonly RowName[]): readonly RowName[] {
    return rows.filter((row) => this.column.rows.includes(row));
  }

  get #pairing(): Pairing {
    return { ...this.#setting, client: this.#setting.processes.get() };
  }

  #scaled(amount: number): number {
    return Math.ceil(amount * this.#setting.scale);
  }

  #step(own: Pick<Step, "phase" | "topic" | "valueBytes" | "amount">): Step {
    const { target, batchBytes } = this.#setting;
    const { bootstrap } = target;
    return { ...own, bootstrap, batchBytes, codec: "none", partitionCount: PARTITION_COUNT };
  }

  async #attempt<T>(name: string, run: () => Promise<T>): Promise<T | undefined> {
    try {
      return await run();
    } catch (error) {
      const failure = `${this.column.name}, ${name}: ${String(error)}`;
      console.error(failure);
      this.failures.add(failure);
      return undefined;
    }
  }

  async #writeLog(log: Log): Promise<void> {
    const { name: topic } = await temporaryTopic(this.target);
    const amount = this.#scaled(log.recordCount);
    const step = this.#step({ phase: log.phase, topic, valueBytes: log.valueBytes, amount });
    await runStep(this.#pairing.client, step);
    const { recordCount, batchCount } = await countStored(this.target, topic, amount);
    const found = `${whole(recordCount)} records in ${whole(batchCount)} stored batches`;
    if (recordCount !== amount || (log.phase !== "fill" && batchCount !== amount)) {
      throw new Error(`${whole(amount)} records were written, but the topic has ${found}`);
    }
    this.notes.push(`${this.column.name}: the ${log.name} has ${found}.`);
    this.#logs.set(log, step);
  }

  /** One pass can be too short for the kernel's count of processor time, so it is repeated. */
  async #measureRead(read: Read): Promise<Measured> {
    const written = this.#logs.get(read.log);
    if (written === undefined) throw new Error(`the ${read.log.name} was not written`);
    const client = this.#setting.processes.get({ heapMiB: read.heapMiB });
    await quietMachine();
    const cost = await costOf([client], this.target, async () => {
      const total = { elapsedMs: 0, recordCount: 0 };
      do {
        const pass = await runStep(client, { ...written, phase: read.phase });
        total.elapsedMs += pass.elapsedMs;
        total.recordCount += pass.recordCount;
      } while (total.elapsedMs < this.#scaled(STEP_MS));
      return total;
    });
    return figuresOf(readTitleOf(read), cost);
  }

  async #measureCallers(): Promise<Measured> {
    const { processCount, valueBytes } = CALLERS;
    const { processes } = this.#setting;
    const clients = Array.from({ length: processCount }, (_, number) => processes.get({ number }));
    await using topic = await temporaryTopic(this.target);
    const amount = this.#scaled(STEP_MS);
    const step = this.#step({ phase: "awaitSend", topic: topic.name, valueBytes, amount });
    const cost = await costOf(clients, this.target, async () => {
      const results = await Promise.all(clients.map((client) => runStep(client, step)));
      return {
        elapsedMs: Math.max(...results.map(({ elapsedMs }) => elapsedMs)),
        recordCount: results.reduce((sum, { recordCount }) => sum + recordCount, 0),
      };
    });
    const callerCount = processCount * CALLERS_PER_PROCESS;
    return figuresOf(`await send ${valueBytes} B, ${callerCount} callers`, cost);
  }

  /** `costs` has what this run has measured, by the title of the phase that really ran. */
  async #measureWork(work: Work, costs: Map<string, Cost>, given?: string) {
    const { twins } = this.column;
    const twinOf = <Phase extends Step["phase"]>(phase: Phase) => (twins[phase] ?? phase) as Phase;
    const own = { ...work, phase: twinOf(work.phase), reads: [...new Set(work.reads.map(twinOf))] };
    if (!costs.has(titleOf(work, own.phase))) {
      const pairing = this.#pairing;
      await using made = given === undefined ? await temporaryTopic(this.target) : undefined;
      if (made === undefined) await quietMachine();
      const durationMs = this.#scaled(made === undefined ? WIDE_STEP_MS : STEP_MS);
      const found = await measureWork(pairing, made?.name ?? given ?? "", own, durationMs);
      for (const [phase, cost] of Object.entries(found)) costs.set(titleOf(work, phase), cost);
    }
    const measured: Measured = {};
    for (const phase of [work.phase, ...work.reads]) {
      const cost = costs.get(titleOf(work, twinOf(phase)));
      if (cost !== undefined) Object.assign(measured, figuresOf(titleOf(work, phase), cost));
    }
    return measured;
  }
}
