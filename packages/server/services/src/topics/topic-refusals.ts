import { CodedError, RefusalLog } from "@stratalog/base";
import type { Call } from "../call.ts";
import type { AccessHost } from "../ports/access-host.ts";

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
  readonly #log: RefusalLog;
  readonly #seen = new WeakSet<CodedError>();

  constructor({ logger, time }: Pick<AccessHost, "logger" | "time">) {
    this.#log = new RefusalLog(logger, time.clock);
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
    // Applications create their topics at every start, and expect this answer.
    if (error.code === "TOPIC_ALREADY_EXISTS") return;
    const topic = name.slice(0, TEXT_CHARACTERS_MAX);
    const reason = error.message.slice(0, TEXT_CHARACTERS_MAX);
    const fields = { topic, code: error.code, reason, user: principal.user, peer: principal.peer };
    this.#log.warn(`${action} ${topic} ${reason}`, fields, `refused to ${action} a topic`);
  }

  /** Whether an error went through `log`, so that a gateway need not log it again. */
  hasSeen(error: CodedError): boolean {
    return this.#seen.has(error);
  }
}
