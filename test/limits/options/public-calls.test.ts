// Tries every shared option word on every public call of the SDK.
import { silentLogger } from "@stratalog/base";
import * as sdk from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { ADMIN_ROWS } from "../../kit/sdk-calls/admin-rows.ts";
import {
  type CallRow,
  expectedReaction,
  type Scene,
  SHARED_WORDS,
  type Word,
} from "../../kit/sdk-calls/call-row.ts";
import { CLIENT_ROWS, INTERNAL, WITHOUT_OPTIONS } from "../../kit/sdk-calls/client-rows.ts";

const ROWS = { ...CLIENT_ROWS, ...ADMIN_ROWS };
const WORDS = Object.keys(SHARED_WORDS) as Word[];

let cluster: TestCluster;
let nameCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "orders", partitions: 1 });
  await log.admin().createTopic({ name: "accounts", partitions: 1, keyIndex: true });
  for (const name of ["mail", "idle"]) await log.admin().createQueue({ name, partitions: 1 });
});

afterAll(() => cluster.stop());

/** Makes a row's call with one option, and tells what the call says about that option. */
async function reactionTo(
  row: CallRow,
  [word, value]: [string, unknown],
  scene: Scene,
  warnings: string[],
) {
  const isAboutWord = (text: string): boolean =>
    text.includes(`"${word}"`) || text.includes(`: ${word} is `);
  warnings.length = 0;
  try {
    await row.call({ [word]: value }, scene);
  } catch (error) {
    const failure = sdk.CodedError.from(error);
    const isOfTransaction = failure.code === "TRANSACTION_ABORTED";
    const { code, message } = isOfTransaction ? sdk.CodedError.from(failure.cause) : failure;
    if (code.startsWith("INVALID_") && isAboutWord(message)) return "refuses";
    // Many rows aim at unknown names and may fail, but not over their other options or by a bug.
    if (code === "INTERNAL" || /is missing|there is no option/.test(message)) throw error;
  }
  return warnings.some(isAboutWord) ? "warns" : "takes";
}

it.each(Object.entries(ROWS))("%s takes or refuses each shared word", async (_name, row) => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  const log = cluster.connect({ logger });
  const scene = { log, logger, brokers: cluster.addresses, fresh: () => `name-${nameCount++}` };
  try {
    const reactions = new Map<string, string>();
    for (const word of WORDS) {
      reactions.set(word, await reactionTo(row, [word, SHARED_WORDS[word]], scene, warnings));
    }
    const expected = WORDS.map((word) => [word, expectedReaction(row, word)]);
    expect(Object.fromEntries(reactions)).toEqual(Object.fromEntries(expected));
    expect(await reactionTo(row, ["dryRun", false], scene, warnings)).not.toBe("refuses");
  } finally {
    await log.close({ timeoutMs: 0 });
  }
});

/** The exported functions, and the methods of the exported classes with those that they inherit. */
function publicCalls(): string[] {
  const exported = Object.entries(sdk).filter(([, value]) => typeof value === "function");
  const prototypes = new Set(exported.map(([, value]) => Reflect.get(value, "prototype")));
  const methodsOf = (target: object): string[] =>
    Object.entries(Object.getOwnPropertyDescriptors(target))
      .filter(([name, { value }]) => typeof value === "function" && name !== "constructor")
      .map(([name]) => name);
  return exported.flatMap(([name, value]) => {
    if (!Function.prototype.toString.call(value).startsWith("class")) return [name];
    const methods = methodsOf(value);
    let prototype = Reflect.get(value, "prototype");
    do {
      methods.push(...methodsOf(prototype));
      prototype = Object.getPrototypeOf(prototype);
    } while (
      ![Object.prototype, Error.prototype].includes(prototype) &&
      !prototypes.has(prototype)
    );
    return methods.map((method) => `${name}.${method}`);
  });
}

it("has a row for every public call, unless that is listed as one without options", () => {
  const listed = [WITHOUT_OPTIONS, INTERNAL]
    .flatMap((list) => Object.entries(list))
    .flatMap(([owner, names]) => names.map((name) => (owner === "" ? name : `${owner}.${name}`)));
  const withRows = Object.keys(ROWS).map((name) => name.replace(/ \(.*/, ""));
  expect(new Set([...withRows, ...listed])).toEqual(new Set(publicCalls()));
});

it("finds all calls so, because the client hands out only instances of exported classes", async () => {
  await using log = cluster.connect();
  const queue = log.queue({ name: "idle" });
  const made = [
    log,
    log.admin(),
    log.access(),
    log.producer(),
    log.consumer({ group: "g", topics: ["orders"] }),
    log.stream({ topic: "accounts" }),
    log.replay({ topic: "orders" }),
    await log.materialize({ topic: "accounts", fold: () => 0 }),
    queue,
    await queue.work({ handler: () => {} }),
    await log.producer({ transactionalId: "books" }).transaction((tx) => tx),
  ];
  for (const object of made) {
    expect(Object.values(sdk)).toContain(object.constructor);
    expect(Object.values(object).filter((field) => typeof field === "function")).toEqual([]);
  }
});
