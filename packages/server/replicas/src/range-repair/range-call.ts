import { decodeJson, encodeJson, groupNumber, type Shaped, shape } from "@stratalog/base";
import { type Frame, frameCodec, type LentFrames } from "@stratalog/log-store";
import { type BodyFormat, declareCall, jsonBody } from "@stratalog/raft-host";
import { readUint32, writeInt32 } from "@stratalog/record-batch";

const LENGTH_BYTES = 4;

const count = shape.integer(0);
const requestShape = shape.object({
  group: shape.converted(count, groupNumber, "a group"),
  /** Of the damaged replica, on the calling broker. */
  replicaEpoch: count,
  fromIndex: count,
  toIndex: count,
  fromOffset: count,
  toOffset: count,
  cleanOffset: count,
});
const headerShape = shape.object({
  cleanOffset: count,
  erasedOffset: count,
  tombstonesRemovedBelow: count,
  endsRemovedBelow: count,
  /** Whether the source waits for a repair itself, or has not finished joining. */
  isDamaged: shape.flag,
  /** Set if the source lacks only deleted records. */
  isDamageDeleted: shape.optional(shape.flag),
});

export type RangeAnswer = LentFrames & Shaped<typeof headerShape>;

/** Asks another replica for the first entries of a range that it has applied and can read. */
export const LEND_RANGE = declareCall({
  method: "replicas.lendRange",
  callers: "members",
  request: jsonBody(requestShape),
  answer: ({ group }) => answerBody(group),
});

/** The length of a JSON header (u32), that header, then the frames as they are stored. */
function answerBody(group: number): BodyFormat<RangeAnswer> {
  return {
    encode({ frames, ...header }) {
      const json = encodeJson(header);
      const length = new Uint8Array(LENGTH_BYTES);
      writeInt32(length, 0, json.length);
      const encoded = frames.flatMap((frame) => frameCodec.encode(group, frame));
      return Buffer.concat([length, json, ...encoded]);
    },
    decode(body) {
      if (body.length < LENGTH_BYTES) return { ok: false, reason: "truncated" };
      let position = LENGTH_BYTES + readUint32(body, 0);
      const header = decodeJson(body.subarray(LENGTH_BYTES, position), headerShape);
      if (!header.ok) return header;
      const frames: Frame[] = [];
      while (position < body.length) {
        const decoded = frameCodec.decode(group, body, position);
        if (!decoded.ok) return decoded;
        frames.push(decoded.frame);
        position = decoded.endPosition;
      }
      return { ok: true, value: { ...header.value, frames } };
    },
  };
}
