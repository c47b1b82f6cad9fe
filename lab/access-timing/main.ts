/**
 * Tries to tell forbidden topics, groups and users from missing ones by the time of the answer:
 * `npm run lab -- access-timing [--tries 1000] [--seed N]`. Each try asks for both in random order,
 * over loopback. A sign test judges the pairs. Exits with 1 when it tells them apart, or fails to
 * in the controls, whose caller has the right.
 */
import { createHash, randomInt } from "node:crypto";
import { toolOptions } from "../../scripts/tool-options.ts";
import { forgedToken, startGuardedBroker } from "../../test/kit/access-matrix/guarded-broker.ts";
import { questionsAbout } from "../../test/kit/access-matrix/questions.ts";
import type { Subject } from "../../test/kit/access-matrix/row.ts";
import { Visitor } from "../../test/kit/access-matrix/visitor.ts";
import { median } from "../../test/kit/observers/statistics.ts";

const { tries, seed = randomInt(2 ** 31) } = toolOptions({ tries: 1_000, seed: Number });
const WARM_TRIES = 200;
/** By chance, one run in a hundred has one of its about twenty rows beyond this score. */
const Z_MAX = 3.5;
/**
 * This request names its topic by id, and a map takes longer to find an id than to miss it.
 * SECURITY.md lists that limit. The row fails only if its gap exceeds this share of a call.
 */
const BY_ID = { title: "Kafka Fetch 13", gapShareMax: 0.05 };
const TITLES = [
  ...["describeTopic", "describeGroup", "describeUser", "beginLogIn"].flatMap((method) => [
    `gRPC ${method}`,
    `HTTP ${method}`,
  ]),
  "gRPC fetch",
  "Kafka Metadata 12",
  BY_ID.title,
  "Kafka DescribeGroups 5",
  "Kafka DescribeUserScramCredentials 0",
];

await using broker = await startGuardedBroker();
const existing = await broker.provide("payroll-a");
await broker.root.access().setPassword(existing.name, "correct horse");
await broker.root.access().createToken({ user: existing.name });
const absent = { name: "payroll-b", topicId: "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0001" };
using outsider = new Visitor(broker.ports, await broker.tokenOf("outsider", ["read topic other*"]));

type Ask = () => Promise<unknown>;

/** Prints a row, and returns whether the times tell the two subjects apart. */
async function differs(title: string, askFor: (subject: Subject) => Ask): Promise<boolean> {
  const sides = [existing, absent].map((subject) => ({ ask: askFor(subject), us: [] as number[] }));
  for (let at = -WARM_TRIES; at < tries; at++) {
    const isSwapped = createHash("sha256").update(`${seed} ${title} ${at}`).digest()[0]! < 128;
    for (const { ask, us } of isSwapped ? sides.toReversed() : sides) {
      const startMs = performance.now();
      await ask();
      if (at >= 0) us.push((performance.now() - startMs) * 1_000);
    }
  }
  const gapsUs = sides[0]!.us.map((us, at) => us - sides[1]!.us[at]!);
  const z = gapsUs.reduce((sum, gap) => sum + Math.sign(gap), 0) / Math.sqrt(tries);
  const figures = [...sides.map(({ us }) => median(us)), median(gapsUs), z];
  printRow(
    title,
    figures.map((figure) => figure.toFixed(1)),
  );
  const gapUsMax = title === BY_ID.title ? BY_ID.gapShareMax * median(sides[1]!.us) : 0;
  return Math.abs(z) > Z_MAX && Math.abs(median(gapsUs)) > gapUsMax;
}

function printRow(title: string, cells: readonly string[]): void {
  console.log(title.padEnd(40) + cells.map((cell) => cell.padStart(12)).join(""));
}

function asking(title: string, visitor: Visitor): (subject: Subject) => Ask {
  return (subject) => {
    const question = questionsAbout(subject).find((one) => one.title === title)!;
    return () => question.ask(visitor);
  };
}

printRow(`seed ${seed}, ${tries} tries`, ["exists, µs", "missing, µs", "gap, µs", "z"]);
const failed: string[] = [];
for (const title of TITLES) {
  if (await differs(title, asking(title, outsider))) failed.push(title);
}
for (const prefix of ["slt_", "sls_"] as const) {
  const title = `login by a wrong ${prefix} token`;
  const logIn = ({ name }: Subject): Ask => {
    const visitor = new Visitor(broker.ports, forgedToken(prefix, name));
    return () => visitor.kafkaLogIn();
  };
  if (await differs(title, logIn)) failed.push(title);
}
for (const kind of ["Topic", "Group", "User"]) {
  const title = `gRPC describe${kind}`;
  if (!(await differs(`control: ${title}`, asking(title, broker.owner))))
    failed.push(`control: ${title}`);
}
console.log(failed.length === 0 ? "only the controls differ" : `FAILED: ${failed.join("; ")}`);
process.exitCode = failed.length === 0 ? 0 : 1;
