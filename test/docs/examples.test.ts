// Every example of the SDK's guide is a program that the compiler takes.
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { repositoryRoot } from "../kit/skips.ts";
import { blocksOf } from "../kit/repository/told-commands.ts";

/** What the examples take as given: a program's own names. */
const GIVEN = `
import type { Consumer, Producer, RecordContent, Stratalog } from "@stratalog/client";
import type { startTestCluster as start } from "@stratalog/testing";
export * from "@stratalog/client";
interface Change {
  apply(record: object): Change;
  setOffset(partition: number, offset: { readonly ifAtMost: bigint; readonly to: bigint }): void;
}
declare global {
  interface Order { readonly id: string }
  interface OrderState { readonly count: number }
  var log: Stratalog, producer: Producer, consumer: Consumer, startTestCluster: typeof start;
  var connect: typeof import("@stratalog/client").connect;
  var json: typeof import("@stratalog/client").json;
  var topic: string, key: string, value: object, partition: number;
  var traceparent: string, count: number;
  var records: readonly RecordContent[], expectedOffset: bigint, timestamp: Date, yesterday: Date;
  var order: Order, state: OrderState | undefined;
  function apply(state: OrderState | undefined, record: object): OrderState;
  function bill(order: Order, options?: { readonly signal: AbortSignal }): Promise<void>;
  function invoiceOf(order: Order): Promise<object>;
  var user: { readonly id: string }, mail: object;
  function send(mail: unknown, options: { readonly signal: AbortSignal }): Promise<void>;
  function handle(value: unknown, offset: bigint): Promise<void>;
  var db: {
    offsetOf(partition: object): Promise<bigint>;
    transaction(change: (transaction: Change) => void): Promise<void>;
  };
}
`;

it("the guide's examples compile", async () => {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-examples-"));
  const guide = await readFile(join(repositoryRoot, "packages/client/README.md"), "utf8");
  const compaction = await readFile(join(repositoryRoot, "docs/guides/compaction.md"), "utf8");
  const queues = await readFile(join(repositoryRoot, "docs/guides/queues.md"), "utf8");
  const transactions = await readFile(join(repositoryRoot, "docs/guides/transactions.md"), "utf8");
  const examples = blocksOf(guide + compaction + queues + transactions).filter(
    ({ language }) => language === "ts",
  );
  expect(examples.length).toBeGreaterThan(6);
  await writeFile(join(folder, "given.mts"), GIVEN);
  for (const [number, { code }] of examples.entries()) {
    await writeFile(join(folder, `example-${number + 1}.mts`), `export {};\n${code}`);
  }
  const types = (name: string): string[] => [
    join(repositoryRoot, `packages/${name}/lib/index.d.cts`),
  ];
  const compilerOptions = {
    paths: { "@stratalog/client": types("client"), "@stratalog/testing": types("testing") },
    typeRoots: [join(repositoryRoot, "node_modules/@types")],
  };
  const config = {
    extends: join(repositoryRoot, "tsconfig.test.json"),
    compilerOptions,
    include: ["*.mts"],
  };
  await writeFile(join(folder, "tsconfig.json"), JSON.stringify(config));
  const tsc = join(repositoryRoot, "node_modules/typescript/bin/tsc");
  const compiling = promisify(execFile)(process.execPath, [tsc, "-p", folder]);
  const said = await compiling.then(
    () => "",
    (error: { readonly stdout?: string }) => error.stdout ?? "no compiler",
  );
  await rm(folder, { recursive: true });
  expect(said).toBe("");
});
