import { assert, type CodedError } from "@stratalog/base";
import { takeOptions } from "../core/options/option-check.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import type { DeadLetterSink } from "../groups/dead-letter-sink.ts";
import { HandlerRun, type HandlerRunOptions } from "../groups/handler-run.ts";
import type { PartitionOwner } from "../groups/partition-owner.ts";
import { PRODUCER_OPTIONS } from "../produce/producer-options.ts";
import { Tracer } from "../tracing/tracer.ts";
import { OutputEncoder } from "./output-encoder.ts";
import { Transform } from "./transform.ts";
import { TransformHandler } from "./transform-handler.ts";
import { checkTransform, type TransformOptions } from "./transform-options.ts";

/** What a run has, with any handler. */
export interface RunDependencies<Key, Value>
  extends Omit<HandlerRunOptions<Key, Value>, "handler"> {
  readonly deadLetters: DeadLetterSink | undefined;
}

/** A run of handlers, and the transform that sends their results. Throws INVALID_CONFIG. */
export function newTransform<Key, Value>(
  options: TransformOptions<Key, Value>,
  deps: {
    readonly run: RunDependencies<Key, Value>;
    readonly consumer: ConsumerSettings;
    readonly owner: PartitionOwner;
    readonly onDoubt: (error: CodedError) => void;
  },
): { readonly reader: HandlerRun<Key, Value>; readonly transform: Transform } {
  const { run, consumer, owner, onDoubt } = deps;
  const producer = takeOptions(PRODUCER_OPTIONS, options.producer ?? {});
  const commitIntervalMs = checkTransform({ ...options, producer }, consumer);
  const { committer, reading } = owner;
  assert(committer !== undefined, "a member of a group has a committer");
  const encoder = new OutputEncoder(producer, Tracer.of(run.cluster));
  const handler = new TransformHandler(options.handler, encoder);
  const { key: _key, value: _value, ...sending } = producer;
  const transform = new Transform(run.cluster, {
    scope: run.scope,
    reading,
    signal: run.signal,
    table: run.table,
    committer,
    producer: sending,
    commitIntervalMs,
    blame: handler.blame,
    onDoubt,
  });
  const reader = new HandlerRun({
    ...run,
    handler: (record, context) => {
      transform.blocks.watch();
      return handler.handle(record, context);
    },
    deadLetters: run.deadLetters && handler.lettersOf(run.deadLetters, reading),
    results: transform,
  });
  return { reader, transform };
}
