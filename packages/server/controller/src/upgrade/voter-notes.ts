import { type BrokerId, type Logger, shape, type Shaped } from "@stratalog/base";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import { buildShape, type KnownBuilds } from "./known-builds.ts";
import { type Hold, holdShape, type UpgradeNote } from "./upgrade-note.ts";
import type { UpgradeWatch } from "./upgrade-watch.ts";

const TIMEOUT_MS = 1_000;

const requestShape = shape.object({
  hold: shape.optional(holdShape),
  builds: shape.list(buildShape),
});
const answerShape = shape.object({
  /** Time until the level may rise; absent until this voter knows that all brokers support it. */
  leftMs: shape.optional(shape.integer(0)),
  hold: shape.optional(holdShape),
  builds: shape.list(buildShape),
});

/**
 * Peer call that exchanges notes with the controller's voters. A voter's note says how long it
 * still waits before the feature level may rise, and has an operator's latest decision to hold or
 * resume the rise (`hold`). The call also spreads which levels each broker supports (`builds`).
 */
const UPGRADE_NOTE = declareCall({
  method: "upgrade.note",
  callers: "members",
  request: jsonBody(requestShape),
  answer: jsonBody(answerShape),
});

/** What the controller voters know together. */
export interface VoterNotes {
  /** The longest time that a voter still waits; undefined when no voter has begun waiting. */
  readonly leftMs: number | undefined;
  /** The latest decision. */
  readonly hold: Hold | undefined;
  readonly answeredCount: number;
  /**
   * Voters that did not answer, or have not begun waiting. Empty once a majority is waiting: any
   * two majorities share a voter, so the answers then include every decision that a majority has.
   */
  readonly silent: readonly BrokerId[];
}

/** Answers with this voter's note. First adopts the caller's decision if that is newer. */
export function serveNote(options: {
  readonly calls: Calls;
  readonly note: UpgradeNote;
  readonly watch: UpgradeWatch;
  readonly builds: KnownBuilds;
}): void {
  const { calls, note, watch, builds } = options;
  UPGRADE_NOTE.serve(calls, async (request) => {
    builds.learn(request.builds);
    watch.check();
    if (request.hold !== undefined) await note.adoptHold(request.hold);
    const leftMs = watch.leftMs();
    const { hold } = note;
    return {
      ...(leftMs !== undefined && { leftMs }),
      ...(hold && { hold }),
      builds: builds.list(),
    };
  });
}

interface ExchangeOptions {
  readonly calls: Calls;
  readonly voters: () => readonly BrokerId[];
  readonly builds: KnownBuilds;
  readonly logger: Logger;
}

/**
 * Asks all voters for their notes, this broker included if it votes. `hold` is a new decision to
 * pass on. If the answers differ in their decision, a second exchange gives all of them the latest.
 */
export async function exchangeNotes(options: ExchangeOptions, hold?: Hold): Promise<VoterNotes> {
  const answers = await askVoters(options, hold);
  const notes = notesOf(answers, options.voters());
  const isKnown = answers.every((each) => each.hold?.decidedMs === notes.hold?.decidedMs);
  return isKnown ? notes : notesOf(await askVoters(options, notes.hold), options.voters());
}

/** The answer of a voter. */
type Answer = { readonly voter: BrokerId } & Shaped<typeof answerShape>;

/** Resolves with the answers that came. */
async function askVoters(
  { calls, voters, builds, logger }: ExchangeOptions,
  hold: Hold | undefined,
): Promise<readonly Answer[]> {
  const request = { ...(hold && { hold }), builds: builds.list() };
  const ask = async (voter: BrokerId): Promise<Answer | undefined> => {
    try {
      const answer = await UPGRADE_NOTE.ask(calls, voter, request, { timeoutMs: TIMEOUT_MS });
      return { voter, ...answer };
    } catch (error) {
      logger.debug({ voter, error }, "a voter did not return its note of the upgrade");
      return undefined;
    }
  };
  const asked = await Promise.all(voters().map(ask));
  const answers = asked.filter((answer) => answer !== undefined);
  for (const answer of answers) builds.learn(answer.builds);
  return answers;
}

function notesOf(answers: readonly Answer[], voters: readonly BrokerId[]): VoterNotes {
  const waits = answers.flatMap(({ leftMs }) => leftMs ?? []);
  const waiting = new Set(
    answers.filter(({ leftMs }) => leftMs !== undefined).map(({ voter }) => voter),
  );
  const hasMajority = 2 * waiting.size > voters.length;
  const holds = answers.flatMap((answer) => answer.hold ?? []);
  return {
    leftMs: waits.length === 0 ? undefined : Math.max(...waits),
    hold: holds.toSorted((a, b) => b.decidedMs - a.decidedMs)[0],
    answeredCount: answers.length,
    silent: hasMajority ? [] : voters.filter((voter) => !waiting.has(voter)),
  };
}
