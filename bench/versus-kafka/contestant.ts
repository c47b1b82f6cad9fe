import type { Step } from "../kafka/step.ts";
import { quietMachine, temporaryTopic } from "../kafka/target.ts";
import {
  type Cost,
  figuresOf,
  type Measured,
  measureLatency,
  measureWork,
  type Pairing,
  type Work,
} from "../kafka/workload.ts";
import type { Column } from "./columns.ts";
import { type RowName, titleOf, WORKS } from "./rows.ts";

const SEND_MS = 2_000;
/** With many partitions the first and the last requests take longer. */
const WIDE_SEND_MS = 3_000;
const PACED_COUNT = 6_000;

/** Runs the rows of one column of the table. */
export class Contestant {
  readonly column: Column;
  readonly pairing: Pairing;
  /** A row that fails is left empty, so that the others keep their figures. */
  readonly failures = new Set<string>();

  constructor(column: Column, pairing: Pairing) {
    this.column = column;
    this.pairing = pairing;
  }

  /** Each row gets a new topic, unless one is given. `scale` multiplies the times. */
  async measure(rows: readonly RowName[], scale: number, topic?: string): Promise<Measured> {
    const measured: Measured = {};
    const costs = new Map<string, Cost>();
    for (const row of rows.filter((one) => this.column.rows.includes(one))) {
      try {
        const figures =
          row === "latency"
            ? await measureLatency(this.pairing, Math.ceil(PACED_COUNT * scale))
            : await this.#measureWork(WORKS[row], costs, scale, topic);
        Object.assign(measured, figures);
      } catch (error) {
        const failure = `${this.column.name}, ${row}: ${String(error)}`;
        console.error(failure);
        this.failures.add(failure);
      }
    }
    return measured;
  }

  /** `costs` has what this run has measured, by the title of the phase that really ran. */
  async #measureWork(work: Work, costs: Map<string, Cost>, scale: number, given?: string) {
    const { target } = this.pairing;
    const { twins } = this.column;
    const twinOf = <Phase extends Step["phase"]>(phase: Phase) => (twins[phase] ?? phase) as Phase;
    const own = { ...work, phase: twinOf(work.phase), reads: [...new Set(work.reads.map(twinOf))] };
    if (!costs.has(titleOf(work, own.phase))) {
      await using made = given === undefined ? await temporaryTopic(target) : undefined;
      if (made === undefined) await quietMachine();
      const durationMs = Math.ceil(scale * (made === undefined ? WIDE_SEND_MS : SEND_MS));
      const found = await measureWork(this.pairing, made?.name ?? given ?? "", own, durationMs);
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
