import { CodedError } from "@stratalog/base";
import type { Output } from "../output/output.ts";

/**
 * Names the cluster of a command once on standard error. A terminal gets the name first. A script
 * gets it with the outcome, because scripts rely on a failure being one line that has its code.
 */
export class ClusterNotice {
  readonly #output: Output;
  #unshown: string | undefined;

  constructor(output: Output) {
    this.#output = output;
  }

  async around<T>(label: string, action: () => Promise<T>): Promise<T> {
    this.#unshown = label;
    if (process.stderr.isTTY) this.show();
    try {
      return await action();
    } catch (error) {
      if (this.#unshown === undefined || !CodedError.is(error)) throw error;
      this.#unshown = undefined;
      const { code, message, outcomeUnknown, cause = error } = error;
      const details = { ...error.details, clusterLabel: label };
      throw new CodedError(code, message, { details, outcomeUnknown, cause });
    } finally {
      this.show();
    }
  }

  /** Prints the name before the outcome, for a command that goes on to print or to wait. */
  show(): void {
    if (this.#unshown !== undefined) this.#output.note(this.#unshown);
    this.#unshown = undefined;
  }
}
