import { assert, type CodedError } from "@stratalog/base";
import { takeOptions } from "../core/options/option-check.ts";
import type { Deserializer } from "../core/serdes/serde.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import type { DeadLetterSink } from "../groups/dead-letter-sink.ts";
import { HandlerRun, type HandlerRunOptions } from "../groups/handler-run.ts";
import type { PartitionOwner } from "../groups/partition-owner.ts";
import type { RecordHandler } from "../groups/run-options.ts";
import { PRODUCER_OPTIONS } from "../produce/producer-options.ts";
import { Tracer } from "../tracing/tracer.ts";
import { GroupsInFront } from "./core/groups-in-front.ts";
import type { OnExpiry } from "./expiry-calls.ts";
import { ResultHeaders, recordTimeMs } from "./input-header.ts";
import { newStates } from "./new-states.ts";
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
    readonly keySerde: Deserializer<Key> | undefined;
    readonly owner: PartitionOwner;
    readonly onDoubt: (error: CodedError) => void;
  },
): { readonly reader: HandlerRun<Key, Value>; readonly transform: Transform } {
  const { run, consumer, owner, onDoubt } = deps;
  const producer = takeOptions(PRODUCER_OPTIONS, options.producer ?? {});
  const commitIntervalMs = checkTransform({ ...options, producer }, consumer);
  const { committer, reading } = owner;
  assert(committer !== undefined, "a member of a group has a committer");
  const inFront = new GroupsInFront(committer.groupId);
  const encoder = new OutputEncoder(producer, new ResultHeaders(inFront), Tracer.of(run.cluster));
  const handler = new TransformHandler(options.handler as RecordHandler<unknown, unknown>, encoder);
  const { key: _key, value: _value, ...sending } = producer;
  const states =
    options.states &&
    newStates(options.states, {
      run,
      consumer,
      group: committer.groupId,
      keySerde: deps.keySerde,
      onExpiry: options.onExpiry as OnExpiry | undefined,
      inFront,
      handler,
      encoder,
      flush: (): Promise<void> => transform.flush(),
      onLoaded: (): void => reader.proceed(),
      onFailure: (error): void => reader.fail(error),
    });
  const transform: Transform = new Transform(run.cluster, {
    scope: run.scope,
    reading,
    signal: run.signal,
    table: run.table,
    committer,
    producer: sending,
    commitIntervalMs,
    blame: handler.blame,
    states,
    onDoubt,
  });
  const topics = [...new Set(consumer.topics)];
  const isJoin = states !== undefined && topics.length > 1;
  if (isJoin) owner.assignTogether();
  const reader: HandlerRun<Key, Value> = new HandlerRun({
    ...run,
    join: isJoin ? { topics, timeMsOf: recordTimeMs } : undefined,
    handler: (record, context) => {
      transform.blocks.watch();
      if (states === undefined)
        return handler.handle(record, context, recordTimeMs(record, inFront));
      return states.records.attempt(record, context);
    },
    deadLetters: run.deadLetters && handler.lettersOf(run.deadLetters, reading),
    results: transform,
  });
  return { reader, transform };
}
