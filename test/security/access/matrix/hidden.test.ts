// A caller cannot tell a forbidden topic, group or user from one that does not exist.
import { expect, it } from "vitest";
import { forgedToken, startGuardedBroker } from "../../../kit/access-matrix/guarded-broker.ts";
import { questionsAbout } from "../../../kit/access-matrix/questions.ts";
import type { Question } from "../../../kit/access-matrix/row.ts";
import { type Answer, Visitor } from "../../../kit/access-matrix/visitor.ts";

const NAME = "payroll";
/** The count of all changes in the cluster and the broker's time, as JSON and at the end of protobuf. */
const VERSION_AND_TIME = /"(?:version|timeMs)":\d+|0.(?=8.@.H.X.{6}$)|X.{6}$/gs;
const SERVING_CODE = /(?:services|gateways)\/(?:src|dist)|group-coordinators/;

/**
 * An answer, and for each look-up of `NAME` on the way whether it found something. Brokers keep
 * topics, groups and users in maps. The stack tells a request's look-ups from background work.
 */
async function observe(ask: () => Promise<Answer>) {
  const { get, has } = Object.getOwnPropertyDescriptors(Map.prototype);
  const lookUps: boolean[] = [];
  const counted = (original: PropertyDescriptor): PropertyDescriptor => ({
    value(this: Map<unknown, unknown>, key: unknown): unknown {
      const found: unknown = original.value.call(this, key);
      if (key === NAME && SERVING_CODE.test(new Error("trace").stack ?? ""))
        lookUps.push(Boolean(found));
      return found;
    },
  });
  const maps: object = Map.prototype;
  Object.defineProperties(maps, { get: counted(get), has: counted(has) });
  try {
    return { ...(await ask()), lookUps };
  } finally {
    Object.defineProperties(maps, { get, has });
  }
}

async function observeAll(questions: readonly Question[], visitor: Visitor) {
  const seen = [];
  for (const question of questions) {
    const { title, lists } = question;
    const { wire, lookUps } = await observe(() => question.ask(visitor));
    seen.push({
      title,
      wire: title.endsWith("getMetadata") ? wire.replace(VERSION_AND_TIME, "") : wire,
      // A list walks over all that exists, and its request names nothing.
      lookUps: lists ? [] : lookUps,
    });
  }
  return seen;
}

it("every answer and its look-ups are the same for a forbidden name and a missing one", async () => {
  await using broker = await startGuardedBroker();
  const grants = ["read topic other*", "manage topic other*", "read group other*"];
  using outsider = new Visitor(broker.ports, await broker.tokenOf("outsider", grants));
  const all = questionsAbout(await broker.provide(NAME));
  const questions = all.filter(({ rule }) => rule !== "public");
  const controls = all.filter(({ title }) => /^gRPC describe(?:Topic|Group)$/.test(title));
  const forbidden = await observeAll(questions, outsider);
  const shown = await observeAll(controls, broker.owner);
  await broker.root.admin().deleteGroup(NAME);
  await broker.root.admin().deleteTopic(NAME);
  await broker.root.access().deleteUser(NAME);
  expect(await observeAll(questions, outsider)).toEqual(forbidden);
  // The control: with the right, both the bytes and the look-ups differ.
  for (const [at, { wire, lookUps }] of (await observeAll(controls, broker.owner)).entries()) {
    expect(wire).not.toEqual(shown[at]!.wire);
    expect(lookUps).not.toEqual(shown[at]!.lookUps);
  }
});

it("a failed login has the same answer and as many look-ups with and without its user", async () => {
  await using broker = await startGuardedBroker();
  const attempts = async () => {
    const seen = [];
    for (const prefix of ["slt_", "sls_"] as const) {
      using visitor = new Visitor(broker.ports, forgedToken(prefix, NAME));
      seen.push(
        await observe(() => visitor.grpc("AccessService", "describeAccess", {})),
        await observe(() => visitor.kafkaLogIn()),
        await observe(() => visitor.http("/metrics")),
      );
    }
    using guesser = new Visitor(broker.ports);
    seen.push(await observe(() => guessPassword(guesser)));
    return seen.map(({ lookUps, ...answer }) => ({ ...answer, lookUpCount: lookUps.length }));
  };
  const missing = await attempts();
  expect(missing.filter(({ errors, lookUpCount }) => errors.length * lookUpCount === 0)).toEqual(
    [],
  );
  await broker.tokenOf(NAME, []);
  await broker.root.access().setPassword(NAME, "correct horse");
  expect(await attempts()).toEqual(missing);
});

/** SCRAM with a wrong proof. Nonce and salt are random, so only their length is compared. */
async function guessPassword(visitor: Visitor): Promise<Answer> {
  const request = { mechanism: "SCRAM-SHA-256", clientFirst: `n,,n=${NAME},r=0123456789abcdef` };
  const { wire } = await visitor.http("/api/v1/log-in", { method: "beginLogIn", request });
  const [, exchangeId, nonce, rounds] = /"exchangeId":"(.*?)".*"r=(.*?),.*,i=(\d+)/.exec(wire)!;
  const clientFinal = `c=biws,r=${nonce},p=${Buffer.alloc(32).toString("base64")}`;
  const last = await visitor.grpc("AccessService", "finishLogIn", { exchangeId, clientFinal });
  return { ...last, wire: `${wire.length} ${rounds} ${last.wire}` };
}
