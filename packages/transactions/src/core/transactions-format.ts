import { decodeJson, encodeJson, type StateFormat, shape } from "@stratalog/base";
import {
  fromStored,
  recordShape,
  storedProducerShape,
  type TransactionRecord,
  toStored,
} from "./records.ts";
import { type TransactionsState, transactionsOf } from "./transactions-state.ts";

const VERSION = 1;

const versionShape = shape.object({ version: shape.version(VERSION) });
const snapshotShape = shape.exact({
  version: shape.version(VERSION),
  lastProducerId: shape.integer(0),
  producers: shape.list(storedProducerShape),
});

/**
 * The stored forms of a coordinator. A snapshot is no list of records, as other state machines
 * have: replaying one for each of 100,000 ids would block the broker for seconds.
 */
export const transactionsFormat: StateFormat<TransactionsState, TransactionRecord> = {
  recordToJson: (record) => ({ version: VERSION, ...record }),
  recordFromJson(value) {
    versionShape.read(value, "record");
    return recordShape.read(value, "record");
  },
  encodeSnapshot: ({ producers, lastProducerId }) =>
    encodeJson({
      version: VERSION,
      lastProducerId,
      producers: Array.from(producers.values(), toStored),
    }),
  decodeSnapshot(bytes) {
    const decoded = decodeJson(bytes, snapshotShape);
    if (!decoded.ok) return decoded;
    const { producers, lastProducerId } = decoded.value;
    return { ok: true, value: transactionsOf(producers.map(fromStored), lastProducerId) };
  },
};
