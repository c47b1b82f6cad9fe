import { decodeJson, encodeUtf8, type StateFormat, shape } from "@stratalog/base";
import {
  fromStored,
  recordShape,
  storedProducerShape,
  type TransactionRecord,
  toStored,
} from "./records.ts";
import {
  type TransactionalProducer,
  type TransactionsState,
  transactionsOf,
} from "./transactions-state.ts";

const VERSION = 1;

const versionShape = shape.object({ version: shape.version(VERSION) });
const snapshotShape = shape.exact({
  version: shape.version(VERSION),
  lastProducerId: shape.integer(0),
  producers: shape.list(storedProducerShape),
});

/** Most ids are idle from one snapshot to the next, so their texts are kept. */
const texts = new WeakMap<TransactionalProducer, string>();

function textOf(producer: TransactionalProducer): string {
  return texts.getOrInsertComputed(producer, () => JSON.stringify(toStored(producer)));
}

/**
 * The stored forms of a coordinator. A snapshot is no list of records, as other state machines
 * have: replaying one for each id would copy a bucket of the maps as often.
 */
export const transactionsFormat: StateFormat<TransactionsState, TransactionRecord> = {
  recordToJson: (record) => ({ version: VERSION, ...record }),
  recordFromJson(value) {
    versionShape.read(value, "record");
    return recordShape.read(value, "record");
  },
  encodeSnapshot({ producers, lastProducerId }) {
    const list = Array.from(producers.values(), textOf).join(",");
    return encodeUtf8(
      `{"version":${VERSION},"lastProducerId":${lastProducerId},"producers":[${list}]}`,
    );
  },
  decodeSnapshot(bytes) {
    const decoded = decodeJson(bytes, snapshotShape);
    if (!decoded.ok) return decoded;
    const { producers, lastProducerId } = decoded.value;
    return { ok: true, value: transactionsOf(producers.map(fromStored), lastProducerId) };
  },
};
