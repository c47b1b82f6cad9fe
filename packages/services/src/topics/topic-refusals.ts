import { RateBucket } from "@stratalog/access";
import { type Clock, CodedError, type Logger } from "@stratalog/base";
import type { Call } from "../call.ts";
import type { AccessHost } from "../ports/access-host.ts";

const LINES_PER_SECOND = 20;
/** The same refusal is logged once in this time: a client may retry for ever. */
const REPEAT_MS = 60_000;
const REMEMBERED_MAX = 1_000;
/** Names and messages hold a client's text, of any length. */
const TEXT_CHARACTERS_MAX = 500;

/** What a client asked of a topic. */
export interface TopicRequest {
  readonly action: "create" | "grow" | "change";
  readonly topic: string;
  readonly principal: Call["principal"];
}

/**
 * Logs refused creations and changes of topics, at a bounded rate. Many tools swallow the error and
 * go on with a topic that has the defaults, so the broker's log is the only trace.
 */
export class TopicRefusals {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #lines: RateBucket;
  /** When each refusal was last logged, the oldest first. */
  readonly #loggedMs = new Map<string, number>();
  readonly #seen = new WeakSet<CodedError>();
  /** Refusals without a line since the last line. */
  #omittedCount = 0;

  constructor({ logger, time }: Pick<AccessHost, "logger" | "time">) {
    this.#logger = logger;
    this.#clock = time.clock;
    this.#lines = new RateBucket(LINES_PER_SECOND, time.clock.monotonicMs());
  }

  /** Runs a request, and logs its refusal. */
  async watch<T>(request: TopicRequest, run: () => Promise<T>): Promise<T> {
    try {
      return await run();
    } catch (error) {
      this.log(request, error);
      throw error;
    }
  }

  /** Ignores errors that are no refusals: bugs, and calls that may have taken effect. */
  log({ action, topic: name, principal }: TopicRequest, error: unknown): void {
    if (!CodedError.is(error) || error.outcomeUnknown) return;
    this.#seen.add(error);
    const topic = name.slice(0, TEXT_CHARACTERS_MAX);
    const reason = error.message.slice(0, TEXT_CHARACTERS_MAX);
    if (!this.#admit(`${action} ${topic} ${reason}`)) {
      this.#omittedCount++;
      return;
    }
    const { user, peer } = principal;
    const omitted = this.#omittedCount > 0 && { omittedCount: this.#omittedCount };
    this.#omittedCount = 0;
    // Applications create their topics at every start, and expect this answer.
    const level = error.code === "TOPIC_ALREADY_EXISTS" ? "info" : "warn";
    const fields = { topic, code: error.code, reason, user, peer, ...omitted };
    this.#logger[level](fields, `refused to ${action} a topic`);
  }

  /** Whether an error went through `log`, so that a gateway need not log it again. */
  hasSeen(error: CodedError): boolean {
    return this.#seen.has(error);
  }

  #admit(key: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    const isRepeat = nowMs - (this.#loggedMs.get(key) ?? -Infinity) < REPEAT_MS;
    if (isRepeat || this.#lines.waitMs(nowMs) > 0) return false;
    this.#lines.charge(1, nowMs);
    this.#loggedMs.delete(key);
    this.#loggedMs.set(key, nowMs);
    const [oldest = key] = this.#loggedMs.keys();
    if (this.#loggedMs.size > REMEMBERED_MAX) this.#loggedMs.delete(oldest);
    return true;
  }
}
