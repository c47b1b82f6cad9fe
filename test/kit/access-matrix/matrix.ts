// Every request, by every kind of caller, for every form of grant.
import { grantsOf } from "@stratalog/services/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { GuardedBroker } from "./guarded-broker.ts";
import { questionsAbout } from "./questions.ts";
import { type Question, type Rule, RULES } from "./row.ts";
import type { Answer } from "./visitor.ts";

const NAME = "pay.eu";
/** By name, by prefix, and for all. */
const PATTERNS = [NAME, "pay.*", "*"];
const NEAR_MISSES = ["pay", "pay.eu2", "PAY.EU", "pay.eu.*", "ay.*"];
/** All but "manage cluster", which includes every other. */
const RIGHTS = [
  ...["describe", "read", "write", "manage"].map((right) => `${right} topic`),
  ...["describe", "read", "manage"].map((right) => `${right} group`),
  ...["describe", "write"].map((right) => `${right} transaction`),
  "describe cluster",
];

function on(pattern: string, rights: readonly string[]): readonly string[] {
  return rights.map((right) => (right.endsWith("cluster") ? right : `${right} ${pattern}`));
}

/** Every grant that must not stand in for `lacking`. */
function allBut(lacking: string, pattern: string, rule: Rule): readonly string[] {
  // Each right on a thing includes describing it.
  const others = RIGHTS.filter((right) => !right.endsWith(lacking.replace("describe", ""))).filter(
    (right) => rule !== "seeSchedules" || right !== "write topic",
  );
  const misses = lacking.endsWith("cluster") || rule === "writeAny" ? [] : NEAR_MISSES;
  return [...on(pattern, others), ...misses.map((miss) => `${lacking} ${miss}`)];
}

function verdictOf({ meets = "", lists, isSilent }: Question, { errors, wire }: Answer): string {
  const error = [...new Set(errors)].join();
  if (isSilent && wire === "\0".repeat(8)) return "refused";
  if (error === meets) return lists && !wire.includes(NAME) ? "refused" : "served";
  if (/^(?:ACCESS_DENIED|\w+_AUTHORIZATION_FAILED|UNKNOWN_TOPIC_ID|403)$/.test(error))
    return "refused";
  // Kafka's protocol has no error for a missing login: the broker hangs up.
  if (/^(?:AUTHENTICATION_FAILED|CLOSED|401)$/.test(error)) return "no login";
  return error || "no error";
}

/** Declares the tests for a cluster. `listener` is how the titles of the questions begin. */
export function testMatrix(start: () => Promise<GuardedBroker>, listener = ""): void {
  let broker: GuardedBroker;
  let questions: readonly Question[];
  let userCount = 0;

  beforeAll(async () => {
    broker = await start();
    questions = questionsAbout(await broker.provide(NAME));
  });
  afterAll(() => broker[Symbol.asyncDispose]());

  /** Asks all questions of a rule as one caller, and expects the same verdict for each. */
  async function expectAll(rule: Rule, expected: string, caller: string, token?: string) {
    using visitor = broker.visitor(token);
    const wrong: string[] = [];
    // By index, because the questions are replaced when the topic gets a new id.
    for (const at of questions.keys()) {
      const question = questions[at]!;
      if (question.rule !== rule || !question.title.startsWith(listener)) continue;
      const verdict = verdictOf(question, await question.ask(visitor));
      if (verdict !== expected) wrong.push(`${question.title}: ${verdict}`);
      if (question.deletes && verdict === "served")
        questions = questionsAbout(await broker.provide(NAME));
    }
    expect.soft(wrong, `${caller}: ${expected}`).toEqual([]);
  }

  const cells = (Object.keys(RULES) as Rule[]).flatMap((rule) => {
    const hasName = RULES[rule].some((right) => !right.endsWith("cluster"));
    return (hasName ? PATTERNS : ["*"]).map((pattern) => [rule, pattern] as const);
  });

  it.each(cells)("the rule %s holds for grants on %s", async (rule, pattern) => {
    const access = broker.root.access();
    const withoutUser = rule === "public" ? "served" : "no login";
    for (const lacking of RULES[rule]) {
      const token = await broker.tokenOf(`user-${++userCount}`, allBut(lacking, pattern, rule));
      await expectAll(rule, "refused", `all but ${lacking}`, token);
    }
    const user = `user-${++userCount}`;
    const token = await broker.tokenOf(user, on(pattern, RULES[rule]));
    await expectAll(rule, "served", "allowed", token);
    // A caller without a user has no pattern, and the widest grants are the hardest to withhold.
    if (pattern !== "*") return;
    await expectAll(rule, withoutUser, "anonymous");
    await access.disableUser(user);
    await expectAll(rule, withoutUser, "disabled", token);
    await access.deleteUser(user);
    await expectAll(rule, withoutUser, "unknown", token);
  });

  it("a grant to anonymous gives clients without a login that right and no other", async () => {
    await broker.root.access().grant("anonymous", grantsOf(`read topic ${NAME}`));
    for (const rule of Object.keys(RULES) as Rule[]) {
      const isServed = ["public", "anyUser", "read", "seeTopic"].includes(rule);
      await expectAll(rule, isServed ? "served" : "refused", `anonymous, ${rule}`);
    }
    await broker.root.access().revoke("anonymous", "all");
  });
}
