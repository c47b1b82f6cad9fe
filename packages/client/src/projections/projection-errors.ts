import { CodedError, SUBCODE } from "@stratalog/base";
import { chainText } from "../core/error-chain.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { PositionKey, StoredPosition } from "./offset-store.ts";

const REBUILD = "rebuild the read model, by emptying its tables and deleting its stored positions";

/** Why a projection cannot continue at a stored position, if there is a reason. */
export function positionError(
  key: PositionKey,
  stored: StoredPosition,
  origin: string,
): CodedError | undefined {
  if (!/^\d{1,16}$/.test(String(stored.offset))) {
    const message = `the store returned ${stored.offset} as the offset of ${partitionName(key)}`;
    return new CodedError("INVALID_CONFIG", `${message}: it must be a bigint of at least 0`);
  }
  const isForeign = Number(stored.offset) > 0 && (stored.origin ?? origin) !== origin;
  return isForeign ? originError(key) : undefined;
}

/** Adds the way out to the error of a fetch at a stored offset. */
export function rangeError(key: PositionKey, offset: number, cause: CodedError): CodedError {
  if (cause.details["isNewTopic"] === true) return originError(key);
  const start = Number(cause.details["logStartOffset"]);
  const name = partitionName(key);
  const remedy = offset === 0 ? 'pass from: "earliest"' : `set its stored offset to ${start}`;
  const message =
    offset < start
      ? `offsets ${offset} to ${start - 1} of ${name} were deleted before they were applied: ` +
        `to go on without those records, ${remedy}`
      : `the stored offset ${offset} is beyond the end of ${name}: ${REBUILD}`;
  return new CodedError(cause.code, message, {
    cause,
    details: { ...cause.details, ...key, offset },
  });
}

/** Adds the way out to the error of a client whose cluster was replaced while it ran. */
export function withRestoreAdvice(cause: Error): Error {
  if (!CodedError.is(cause) || cause.code !== "CLUSTER_ID_MISMATCH") return cause;
  const message = `${cause.message}. After a restore, also ${REBUILD}`;
  return new CodedError(cause.code, message, { cause, details: cause.details });
}

/** Says where a transaction has failed. An error of the SDK keeps its code. */
export function transactionError(
  name: string,
  place: CodedError["details"],
  cause: unknown,
): Error {
  const message = `${name} has failed: ${chainText(cause)}`;
  return cause instanceof CodedError
    ? new CodedError(cause.code, message, { cause, details: { ...cause.details, ...place } })
    : Object.assign(new Error(message, { cause }), { details: place });
}

function originError(key: PositionKey): CodedError {
  return new CodedError(
    "INVALID_REQUEST",
    `the stored position of ${partitionName(key)} is from another cluster, or from before the ` +
      `topic was restored or created again: ${REBUILD}. ` +
      "If the topic was deleted by mistake, restore it first",
    { details: { ...key, subcode: SUBCODE.otherOrigin } },
  );
}
