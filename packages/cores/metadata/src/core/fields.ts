import {
  brokerId,
  type ClusterId,
  type DirectoryId,
  groupNumber,
  type PartitionNumber,
  type ReplicaEpoch,
  type Shape,
  shape,
  type TopicId,
} from "@stratalog/base";
import { CHANGE_REASONS } from "./replica-set.ts";

/**
 * Shapes (validating schemas) of the fields that metadata records and controller commands share.
 * Reading a field validates it and gives it its branded type, such as `BrokerId`.
 */

const EPOCH_MAX = 0xffff_ffff;

export const brokerIdShape = shape.converted(shape.integer(), brokerId, "a broker id");
export const groupShape = shape.converted(shape.integer(), groupNumber, "a group number");
export const partitionShape = shape.converted(
  shape.integer(0, 0x7fff_ffff),
  (value) => value as PartitionNumber,
  "a partition",
);
export const replicaEpochShape = shape.converted(
  shape.integer(0, EPOCH_MAX),
  (value) => value as ReplicaEpoch,
  "a replica epoch",
);
export const counterShape = shape.integer(0);

function idShape<T>(brand: (value: string) => T): Shape<T> {
  return shape.converted(
    shape.text,
    (value) => {
      if (!/^[0-9a-f-]{36}$/.test(value)) throw new RangeError("not a UUID");
      return brand(value);
    },
    "a UUID in text form",
  );
}

export const topicIdShape = idShape((value) => value as TopicId);
export const clusterIdShape = idShape((value) => value as ClusterId);
export const directoryIdShape = idShape((value) => value as DirectoryId);
export const uuidShape = idShape((value) => value);

export const endpointFields = { host: shape.text, port: shape.integer(0, 65_535) };
export const listenerFields = { name: shape.text, ...endpointFields };
export const endpointShape = shape.object(endpointFields);
export const listenerShape = shape.object(listenerFields);

export const replicaShape = shape.exact({
  brokerId: brokerIdShape,
  replicaEpoch: replicaEpochShape,
});

export const reasonShape = shape.oneOf(CHANGE_REASONS);

const replicasShape = shape.list(replicaShape);

/** The fields of `ReplicaSet`, which documents them. */
const replicaSetFields = {
  replicas: replicasShape,
  wanted: shape.optional(
    shape.exact({ replicas: replicasShape, reason: reasonShape, superseded: replicasShape }),
  ),
  revision: shape.optional(counterShape),
  founders: shape.optional(replicasShape),
  isPinned: shape.optional(shape.flag),
};

export const replicaSetShape = shape.exact(replicaSetFields);

export const groupAddressShape = shape.tagged({
  controller: shape.exact({}),
  partition: shape.exact({ topicId: topicIdShape, partition: partitionShape }),
});

export const partitionImageShape = shape.exact({
  partition: partitionShape,
  group: groupShape,
  ...replicaSetFields,
});

/** Strings by name, as a plain object. A name such as `__proto__` is an ordinary key. */
export const textMapShape: Shape<Readonly<Record<string, string>>> = shape.converted(
  shape.map(shape.text),
  (map) => Object.fromEntries(map),
  "names and strings",
);
