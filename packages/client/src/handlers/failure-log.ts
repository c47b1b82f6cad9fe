import type { LogFields, Timer } from "@stratalog/base";
import { chainText, errorFields, errorStack } from "../core/error-chain.ts";
import { FailureSampler } from "./core/failure-sampler.ts";
import type { ClientEnvironment } from "../ports/environment.ts";

const PERIOD_MS = 10_000;
/** The first line of a stack that names a place. */
const TOP_FRAME = /\n +at .*/;

/** How a log names the jobs or records whose attempts fail. */
export interface FailureWording<Item> {
  /** The fields of every line. */
  readonly fields: LogFields;
  /** Such as "jobs of queue mail". */
  readonly items: string;
  /** Where to find the errors that were only counted. */
  readonly advice?: string;
  /** An item's name in a sentence, and its fields. */
  readonly describe: (
    item: Item,
  ) => LogFields & { readonly name: string; readonly attempt: number };
}

/** Logs why handlers fail. When many fail alike, it logs some and counts the others. */
export class FailureLog<Item> {
  readonly #wording: FailureWording<Item>;
  readonly #environment: ClientEnvironment;
  #period: { readonly sampler: FailureSampler; readonly timer: Timer } | undefined;
  #isClosed = false;

  constructor(wording: FailureWording<Item>, environment: ClientEnvironment) {
    this.#wording = wording;
    this.#environment = environment;
  }

  /** `what` continues a sentence about the item, such as "has failed". */
  note(item: Item, what: string, err: unknown): void {
    if (this.#isClosed) return;
    const { timers, logger } = this.#environment;
    this.#period ??= {
      sampler: new FailureSampler(),
      timer: timers.after(PERIOD_MS, () => this.#endPeriod()),
    };
    const text = chainText(err);
    const origin = TOP_FRAME.exec(errorStack(err) ?? "")?.[0] ?? "";
    if (!this.#period.sampler.admits({ text, origin })) return;
    const { name, ...fields } = this.#wording.describe(item);
    logger.warn(
      { ...this.#wording.fields, ...fields, ...errorFields(err) },
      `${name} ${what} in attempt ${fields.attempt}: ${text}`,
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#endPeriod();
  }

  #endPeriod(): void {
    const count = this.#period?.sampler.skippedCount ?? 0;
    this.#period?.timer.cancel();
    this.#period = undefined;
    if (count === 0) return;
    const { fields, items, advice } = this.#wording;
    const text =
      `${count} more attempts at ${items} have failed in the last ` +
      `${PERIOD_MS / 1_000} s, and were not logged one by one`;
    this.#environment.logger.warn({ ...fields, count }, advice ? `${text}; ${advice}` : text);
  }
}
