import type { AccessChange } from "@stratalog/access";
import { type BrokerId, CodedError, type Logger, sleep, type Timers } from "@stratalog/base";
import type { ControllerNode } from "@stratalog/controller";
import { changesToLeaveOpen, restoredAdministrator } from "./admin-changes.ts";
import type { AdminFile } from "./admin-file.ts";

const SUBMIT_MS = 2_000;
const RETRY_MS = 250;

export interface AdminSetupOptions {
  readonly self: BrokerId;
  readonly file: AdminFile;
  readonly node: ControllerNode;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly isStopped: () => boolean;
}

/**
 * Applies `access.admin.file` once this broker has registered. A new cluster normally has its
 * administrator by then, from the log entry that formed it.
 */
export class AdminSetup {
  readonly #options: AdminSetupOptions;

  constructor(options: AdminSetupOptions) {
    this.#options = options;
  }

  /** Resolves when the file has had its effect, or can have none. Never rejects. */
  async run(): Promise<void> {
    const { node, file } = this.#options;
    if (node.view.image.access.mode === "open") return this.#leaveOpen();
    if (file.recover) return this.#recover();
  }

  async #leaveOpen(): Promise<void> {
    const { node, file, isStopped } = this.#options;
    // A refusal means that another broker was first; the loop then waits for its change.
    while (node.view.image.access.mode === "open" && !isStopped()) {
      for (const change of changesToLeaveOpen(node.view.image.access, file)) {
        if ((await this.#submit(change)) !== undefined) break;
      }
    }
  }

  async #recover(): Promise<void> {
    const { self, node, file } = this.#options;
    if (!node.voters.includes(self)) {
      return this.#warn(`recovers only on a voter of the controller: ${node.voters.join(", ")}`);
    }
    this.#warn(
      'restores its administrator at every start: remove "recover" once you can authenticate',
    );
    while (!this.#options.isStopped()) {
      const change = restoredAdministrator(node.view.image.access, file);
      const failure = change && (await this.#submit(change));
      if (failure === undefined) return;
      if (!failure.retriable && !failure.outcomeUnknown) {
        return this.#warn(`could not restore its administrator: ${failure.message}`);
      }
    }
  }

  /** Resolves when this broker's metadata has the change, or after a pause with the failure. */
  async #submit(change: AccessChange): Promise<CodedError | undefined> {
    const { node, file, timers, logger, isStopped } = this.#options;
    try {
      const command = { type: "change-access", change } as const;
      const { revision } = await node.client.submit(command, { timeoutMs: SUBMIT_MS });
      const shown = { type: change.type, name: file.name };
      logger.info(
        { event: "changed", by: file.setting, change: shown, outcome: "done" },
        "access changed",
      );
      while (node.view.image.access.revision < revision && !isStopped())
        await sleep(timers, RETRY_MS);
      return undefined;
    } catch (error) {
      logger.debug({ error }, `${file.setting} is not applied yet`);
      await sleep(timers, RETRY_MS);
      return CodedError.from(error);
    }
  }

  #warn(text: string): void {
    const { logger, file } = this.#options;
    logger.warn({ user: file.name }, `${file.setting} ${text}`);
  }
}
