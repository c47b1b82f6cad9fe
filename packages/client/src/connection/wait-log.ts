import type { Clock, Logger } from "@stratalog/base";
import { isAccessError } from "./core/access-errors.ts";
import type { MetadataCache } from "./core/metadata-cache.ts";
import { WaitNotices } from "./core/wait-notices.ts";

/** Logs what the client waits for. */
export class WaitLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #notices = new WaitNotices();
  /** A name occurs once for each call that is about to create it. */
  readonly #creating: string[] = [];

  constructor(environment: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = environment.clock;
    this.#logger = environment.logger;
  }

  /**
   * Notes that an attempt has to wait, and warns once the wait has lasted a while. `cause`
   * identifies the wait, such as "topic orders"; `what` is the text to log. The wait began at
   * `sinceMs`, by default at the first call for this cause.
   */
  note(cause: string, what: string, sinceMs?: number): void {
    if (!this.#notices.isDue(cause, this.#clock.monotonicMs(), sinceMs)) return;
    this.#logger.warn({ cause }, `waiting: ${what}`);
  }

  /** Notes a wait that is normal, such as a standby consumer's. */
  noteStandby(cause: string, what: string, sinceMs?: number): void {
    if (!this.#notices.isDue(cause, this.#clock.monotonicMs(), sinceMs)) return;
    this.#logger.info({ cause }, `waiting: ${what}`);
  }

  end(cause: string): void {
    this.#notices.end(cause);
  }

  /** Runs work that creates a topic if it is missing, so that no warning asks the user to. */
  async whileCreating<T>(name: string, work: () => Promise<T>): Promise<T> {
    this.#creating.push(name);
    try {
      return await work();
    } finally {
      this.#creating.splice(this.#creating.indexOf(name), 1);
    }
  }

  /** Notes a refreshed topic; called repeatedly while something waits for the topic. */
  noteTopic(name: string, cache: MetadataCache): void {
    // Nothing waits for a forbidden topic: its calls fail.
    if (isAccessError(cache.topicError(name))) return;
    const known = cache.topic(name);
    const cause = `topic ${name}`;
    if (known === undefined) {
      if (this.#creating.includes(name)) return;
      const missing = `there is no topic ${name}: create it, or check the name`;
      this.note(cause, cache.deletion(name)?.message ?? missing);
      return;
    }
    const partition = known.leaders.indexOf(undefined);
    if (known.isRestoring) {
      const what = `topic ${name} cannot be read until \`strata topic restore\` has finished`;
      this.note(`restore of ${name}`, what);
    } else if (partition === -1) this.end(cause);
    else {
      const what = `partition ${partition} of ${name} has no leader`;
      this.note(cause, `${what}: are most of its brokers running?`);
    }
  }
}
