import { decodeJson, encodeJson, type JsonDecoding, shape, type TimeSpans } from "@stratalog/base";
import { timeSpansShape } from "./deleted-times.ts";

/**
 * A change that every replica of a partition applies at the same index of the log: records below
 * `offset` are deleted.
 */
export interface PartitionCommand {
  readonly type: "log-start";
  readonly offset: number;
  /** The times of all records below `offset`, if the leader knew them. */
  readonly times?: TimeSpans | undefined;
}

const commandShape = shape.tagged({
  "log-start": shape.exact({ offset: shape.integer(0), times: shape.optional(timeSpansShape) }),
});
const versionShape = shape.object({ version: shape.version(1) });

/** Commands are JSON with a version, so that later releases can extend them. */
export function encodePartitionCommand({ type, offset, times }: PartitionCommand): Uint8Array {
  return encodeJson({ version: 1, type, offset, times });
}

/** Decodes the command in a frame's payload. */
export function decodePartitionCommand(payload: Uint8Array): JsonDecoding<PartitionCommand> {
  return decodeJson(payload, {
    read: (value, path) => {
      versionShape.read(value, path);
      return commandShape.read(value, path);
    },
  });
}
