import { expect, it } from "vitest";
import { UserProject } from "./user-project.ts";

const SCHEMAS = {
  zod: `import { z } from "zod";
    const schema = z.object({ n: z.string().transform(Number), unit: z.string().default("m") });`,
  valibot: `import * as v from "valibot";
    const schema = v.object({ n: v.pipe(v.string(), v.transform(Number)), unit: v.optional(v.string(), "m") });`,
  arktype: `import { type } from "arktype";
    const schema = type({ n: "string.numeric.parse", unit: "string = 'm'" });`,
};

const GIVEN = `
  import { expectTypeOf as of } from "vitest";
  import { json, nonNull, perRecord, string } from "@stratalog/client";
  import type * as S from "@stratalog/client";
  declare const log: S.Stratalog;
  type Out = { n: number; unit: string };
  declare const out: Out;
  const [topic, name, group, topics] = ["t", "q", "g", ["t"]];
`;

const DECLARED = `
  const value = nonNull(json(schema, { roundTrip: true }));
  const given = { n: "1" };
  const producer = log.producer({ key: value, value });
  const queue = log.queue({ name, key: value, value });
  const answers = log.queue({ name, result: value });
  of(await answers.result("0/0")).toEqualTypeOf<Out>();
  answers satisfies S.Queue;
  const stream = log.stream({ topic, value });
  const consumer = log.consumer({ group, topics, value });
  ${[
    "producer.send({ topic, value: X })",
    "producer.send({ topic, key: X, value: given })",
    "producer.sendBatch({ topic, records: [{ value: X }] })",
    "producer.transaction((tx) => tx.send({ topic, value: X }))",
    "producer.transaction((tx) => tx.add(queue, { value: X }))",
    "log.producer({ value: perRecord(() => json(schema, { roundTrip: false })) }).send({ topic, value: X })",
    "queue.add({ value: X })",
    "answers.work({ handler: async () => X })",
    "for await (const job of answers) job.done({ result: X })",
    "queue.get({ key: X })",
    "queue.schedule({ name, everyMs: 1, value: X })",
    "stream.append(name, [X])",
    "stream.update(name, { initial: 0, fold: (sum, { n }) => sum + n, decide: () => [X] })",
    "consumer.transform({ producer: { value }, handler: () => ({ topic, value: X }) })",
  ]
    .map(
      (call) => `${call.replace("X", "given")};\n// @ts-expect-error\n${call.replace("X", "out")};`,
    )
    .join("\n")}
  consumer.run({ handler: (it) => of(it.value).toEqualTypeOf<Out>() });
  consumer.transform({ handler: (it) => void of(it.value).toEqualTypeOf<Out>() });
  queue.work({ handler: (it) => of(it.value).toEqualTypeOf<Out>(),
    onError: (_, it) => it.value.n });
  log.materialize({ topic, value, fold: (_, it) => of(it.value).toEqualTypeOf<Out>() });
  log.queue({ name, value: nonNull(json<Out>()) }).work({ handler: (it) => it.value.n });
  for await (const it of queue) of(it.value).toEqualTypeOf<Out>();
  for (const it of await queue.peek()) of(it.record!.value).toEqualTypeOf<Out>();
  for (const reader of [consumer, log.replay({ topic, value })]) {
    for await (const it of reader) of(it.value).toEqualTypeOf<Out>();
    for await (const batch of reader.batches())
      for (const it of batch) of(it.value).toEqualTypeOf<Out>();
  }
  of((await stream.read(name)).events).toEqualTypeOf<readonly Out[]>();
  consumer satisfies S.Consumer<Uint8Array, Out>;
  producer.transaction((tx) => tx.commitOffsets(consumer));
  log.queue({ name, value: nonNull(string) }) satisfies S.Queue<Uint8Array, string>;
`;

const RELEASED = `
  const value = json(schema);
  of(value).toEqualTypeOf<S.Serde<Out>>();
  [schema].map(json);
  log.producer({ value }).send({ topic, value: out });
  log.stream({ topic, value }).append(name, [out], { headers: ({ unit }) => ({ unit }) });
  for await (const it of log.replay({ topic, value })) of(it.value).toEqualTypeOf<Out | null>();
  log.queue({ name, value }).work({ handler: (it) => of(it.value).toEqualTypeOf<Out | null>() });
  log.materialize({ topic, value, fold: (_, it) => of(it.value).toEqualTypeOf<Out | null>() });
  const typed: S.Producer<string, Out> = log.producer({ value: { serialize: (it) => it.unit } });
  const plain: S.Producer<string, Out> = log.producer();
  const events: S.EventStream<Out> = log.stream({ topic });
  const jobs: S.Queue<string, Out> = log.queue({ name, key: string, value: json() });
  const any: ReturnType<S.Stratalog["queue"]> = jobs;
  log.producer({ value: value as any }).send({ topic, value: 1 });
  <K, V>(it: S.ProducerOptions<K, V>): S.Producer<K, V> => log.producer(it);
  <K, V>(it: S.QueueOptions<K, V>): S.Queue<K, V> => log.queue(it);
  <K, V>(it: S.ConsumerOptions<K, V>): S.Consumer<K, V> => log.consumer(it);
  <K, V>(it: S.MaterializeOptions<1, K, V>) => log.materialize(it);
  <V>(it: S.StreamOptions<V>): S.EventStream<V> => log.stream(it);
  <V>(it: S.Serde<V>, one: V) => log.producer({ value: it }).send({ topic, value: one });
  <V, W>(c: S.Consumer<V, V>, it: S.TransformOptions<V, V, W, W>) => c.transform(it);
  <O extends S.ReplayOptions<string, Out>>(it: O) => log.replay(it);
  interface Mine extends Omit<Parameters<S.Stratalog["queue"]>[0], "name"> {}
  // @ts-expect-error
  log.producer({ value, lingerMz: 1 });
  // @ts-expect-error
  log.consumer({ group, topics, form: "earliest" });
`;

/** In 0.5.0 a handler had to return the schema's output, which works for these schemas. */
const RETURNED_OUTPUTS = `
  import { z } from "zod";
  const time = z.string().transform((text) => new Date(text));
  const schema = z.object({
    times: z.array(time), span: z.tuple([time, time]), id: z.string().brand("id"), rest: z.json(),
    unit: z.string().default("m"), note: z.string().nullish(), extra: z.unknown(),
  });
  type Report = z.output<typeof schema>;
  declare const report: Report;
  declare const handler: S.JobHandler<Uint8Array, Uint8Array, null, Report>;
  const queue = log.queue({ name, result: json(schema, { roundTrip: true }) });
  queue.work({ handler: () => report });
  queue.work({ handler });
  queue satisfies S.Queue<Uint8Array, Uint8Array, null, Uint8Array, Uint8Array, Report>;
  <R>(result: S.Serde<R>, one: R) => log.queue({ name, result }).work({ handler: () => one });
  <R>(it: S.StandardSchema<R, R>, one: R) =>
    log.queue({ name, result: json(it, { roundTrip: true }) }).work({ handler: () => one });
  <R>(it: z.ZodType<R>, one: R) =>
    log.queue({ name, result: json(it, { roundTrip: true }) }).work({ handler: () => one });
`;

it("roundTrip and nonNull change the types of writers and readers, and other serdes keep theirs", async () => {
  await using project = await UserProject.create();
  for (const [library, schema] of Object.entries(SCHEMAS)) {
    await project.write(`${library}-declared.ts`, schema + GIVEN + DECLARED);
    await project.write(`${library}-released.ts`, schema + GIVEN + RELEASED);
  }
  await project.write("results.ts", GIVEN + RETURNED_OUTPUTS);
  expect((await project.compile({ noEmit: true })).join("\n")).toBe("");
});

it("a serde types the value of a producer or a queue, and a type argument only its key", async () => {
  await using project = await UserProject.create();
  const program = `
    log.producer<Out>().send({ topic, key: out, value: "anything" });
    log.queue<Out>({ name }).add({ key: out, value: "anything" });
    // @ts-expect-error
    log.producer({ value: json<Out>() }).send({ topic, value: "anything" });
    // @ts-expect-error
    log.queue({ name, value: json<Out>() }).add({ value: "anything" });
  `;
  await project.write("typed.ts", GIVEN + program);
  expect((await project.compile({ noEmit: true })).join("\n")).toBe("");
});
