import { CodedError, type GroupId, present, sleep, type Timers } from "@stratalog/base";

/** The results for the first of the waiting requests, at least one. */
interface Served<Result> {
  readonly results: readonly Result[];
  /** The number of members that the work had to visit. */
  readonly memberCount: number;
}

type Serve<Request, Result> = (
  groupId: GroupId,
  requests: readonly Request[],
) => Promise<Served<Result>>;

interface Waiting<Request, Result> {
  readonly request: Request;
  readonly answer: PromiseWithResolvers<Result>;
}

const WAITING_MAX = 10_000;
/** A group pauses this long after a round for each full ten members, so small groups never do. */
const PAUSE_MS_PER_TEN = 2;

/**
 * Serves requests that each cost a visit to all members of a group. The first is served at once,
 * and all that arrive until the end of the pause after it share the next round. Since the pause
 * grows with the group, a large group takes no larger share of the CPU time than a small one.
 */
export class RequestCoalescer<Request, Result> {
  readonly #timers: Timers;
  readonly #serve: Serve<Request, Result>;
  /** Has a group during its rounds and pauses. */
  readonly #lines = new Map<GroupId, Waiting<Request, Result>[]>();

  constructor(timers: Timers, serve: Serve<Request, Result>) {
    this.#timers = timers;
    this.#serve = serve;
  }

  add(groupId: GroupId, request: Request): Promise<Result> {
    const line = this.#lines.get(groupId);
    const answer = Promise.withResolvers<Result>();
    if (line === undefined) void this.#run(groupId, [{ request, answer }]);
    else if (line.length < WAITING_MAX) line.push({ request, answer });
    else {
      const message = `${WAITING_MAX} requests of group ${groupId} wait already; try again later`;
      answer.reject(new CodedError("THROTTLED", message));
    }
    return answer.promise;
  }

  async #run(groupId: GroupId, line: Waiting<Request, Result>[]): Promise<void> {
    this.#lines.set(groupId, line);
    while (line.length > 0) {
      const requests = line.map(({ request }) => request);
      try {
        const { results, memberCount } = await this.#serve(groupId, requests);
        for (const result of results) present(line.shift(), "a request").answer.resolve(result);
        const pauseMs = Math.floor(memberCount / 10) * PAUSE_MS_PER_TEN;
        const hasBacklog = results.length < requests.length;
        if (pauseMs > 0 && !hasBacklog) await sleep(this.#timers, pauseMs);
      } catch (error) {
        for (const { answer } of line.splice(0, requests.length)) answer.reject(error);
      }
    }
    this.#lines.delete(groupId);
  }
}
