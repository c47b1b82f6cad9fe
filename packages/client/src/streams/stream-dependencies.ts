import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import type { EventAppender } from "./event-appender.ts";
import type { EventReader } from "./event-reader.ts";
import type { SnapshotEraser } from "./snapshot-eraser.ts";
import type { StreamStates } from "./stream-states.ts";

/** What a command needs of its stream. */
export interface StreamDependencies<Event = unknown, Input = unknown, State = unknown> {
  readonly cluster: Cluster;
  readonly scope: Scope;
  readonly topic: string;
  readonly reader: EventReader<Event>;
  readonly appender: EventAppender<Event, Input>;
  readonly eraser: SnapshotEraser;
  /** Undefined for a stream without a fold. */
  readonly states: StreamStates<Event, State> | undefined;
}

/** Throws INVALID_REQUEST, in the name of a call, for a stream without a fold. */
export function statesOf<Event, Input, State>(
  { states }: StreamDependencies<Event, Input, State>,
  call: string,
): StreamStates<Event, State> {
  if (states !== undefined) return states;
  const message = `${call}: fold is missing; write log.stream({ topic, initial, fold })`;
  throw new CodedError("INVALID_REQUEST", message);
}
