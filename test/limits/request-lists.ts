// Every list in the requests of the .proto files, and requests that fill it.
import { loadDefinitions } from "@stratalog/protocol/testing";

/** Every text in these requests. The broker has a topic and a queue of this name. */
export const NAME = "t";

export interface RequestList {
  readonly title: string;
  readonly path: string;
  /** The request with the most items that fit into both limits. A full item has all its scalars. */
  readonly fill: (item: "empty" | "full", maxBytes: number, maxElements?: number) => Buffer;
}

/** Room for the messages around a list, in bytes and in elements. */
const MARGIN = 100;

const packageDefinition = loadDefinitions();

const isList = (field) => field.label === "LABEL_REPEATED";
const isMessage = (field) => field.type === "TYPE_MESSAGE";
const isNumber = (field) => !/MESSAGE|STRING|BYTES/.test(field.type);
const fieldsIn = (field) =>
  isMessage(field) ? packageDefinition[`stratalog.v1.${field.typeName}`].type.field : [];

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)];
}

function delimited({ number }, ...parts: Buffer[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return Buffer.concat([Buffer.from([...varint(number * 8 + 2), ...varint(length)]), ...parts]);
}

function full(field): Buffer {
  if (isNumber(field)) return Buffer.from([...varint(field.number * 8), 0]);
  if (!isMessage(field)) return delimited(field, Buffer.from(NAME));
  const scalars = fieldsIn(field).filter((one) => !isList(one) && !isMessage(one));
  return delimited(field, ...scalars.map(full));
}

/** A map is a list of entries in a descriptor. `wrap` makes a request of the message's bytes. */
function* listsIn(fields, title: string, wrap: (...parts: Buffer[]) => Buffer) {
  const names = fields.filter((one) => one.type === "TYPE_STRING" && !isList(one)).map(full);
  for (const field of fields) {
    const inside = (...parts: Buffer[]) => wrap(...names, delimited(field, ...parts));
    yield* listsIn(fieldsIn(field), `${title}.${field.name}`, inside);
    if (!isList(field)) continue;
    const fill: RequestList["fill"] = (kind, maxBytes, maxElements = Infinity) => {
      const unpacked = kind === "full" ? full(field) : delimited(field);
      const item = isNumber(field) ? Buffer.of(0) : unpacked;
      const byElements = (maxElements - MARGIN) / Math.max(1, fieldsIn(field).length);
      const count = Math.floor(Math.min((maxBytes - MARGIN) / item.length, byElements));
      const items = Buffer.alloc(count * item.length, item);
      return isNumber(field) ? inside(items) : wrap(...names, items);
    };
    yield { title: `${title}.${field.name}`, fill };
  }
}

export const REQUEST_LISTS: readonly RequestList[] = Object.values(packageDefinition)
  .flatMap((definition) => ("format" in definition ? [] : Object.entries(definition)))
  .flatMap(([name, { path, requestType }]) => {
    const lists = listsIn(requestType.type.field, name, (...parts) => Buffer.concat(parts));
    return Array.from(lists, (list) => ({ ...list, path }));
  });
