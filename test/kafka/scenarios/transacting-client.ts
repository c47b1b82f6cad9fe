import { ClientProcess } from "./client-process.ts";
import type { KafkaClient } from "./clients.ts";

/** A client's program that runs transactions step by step. Id and group have the topic's name. */
export class TransactingClient extends ClientProcess {
  constructor({ command }: KafkaClient, bootstrap: string, topic: string) {
    super(command, "transact", bootstrap, topic, topic, topic);
  }

  /** Resolves when all steps are done; rejects when the program ends before. */
  async do(...steps: readonly string[]): Promise<void> {
    const count = this.lines.length + steps.length;
    this.write(steps);
    const names = steps.map((step) => step.slice(0, 20)).join(", ");
    await this.until(names, () => this.lines.length >= count);
  }
}
