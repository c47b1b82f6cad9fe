import { builtInClassOf } from "../core/serdes/json-form.ts";

/** What an object holds directly. For fields and maps, keys and values alternate. */
type Content = readonly unknown[];

/** Classes are compared by name, because `instanceof` knows those of one realm only. */
const PLAIN_CLASSES = new Set(["Object", "Array", "Map", "Set", "Date"]);
const ORDINARY_FIELD = { enumerable: true, writable: true, configurable: true };

/**
 * Remembers what a value holds, so that changes made in place can be noticed and moved to copies.
 * Copying the value beforehand would be simpler, but programs compare states, and constants inside
 * them, with `===`.
 */
export class ChangeGuard {
  /** Whether the value has no function, no setter, and no object of a class that is not plain. */
  isPlain = true;
  /** Whether the value has getters or non-enumerable fields, whose changes go unnoticed. */
  hasHiddenFields = false;
  /** Each object in the value, with its content and the objects that hold it. */
  readonly #parts = new Map<object, { content: Content; readonly holders: object[] }>();

  constructor(value: unknown) {
    const onHidden = (field: PropertyDescriptor): void => {
      this.hasHiddenFields = true;
      if (field.set !== undefined) this.isPlain = false;
    };
    if (isObject(value)) this.#parts.set(value, { content: [], holders: [] });
    // A loop over a Map or a Set also visits the entries that it adds.
    for (const [part, known] of this.#parts) {
      if (plainClassOf(part) === undefined) this.isPlain = false;
      known.content = contentOf(part, onHidden);
      for (const held of known.content) {
        if (typeof held === "function") this.isPlain = false;
        if (!isObject(held)) continue;
        if (this.#parts.has(held)) this.#parts.get(held)?.holders.push(part);
        else this.#parts.set(held, { content: [], holders: [part] });
      }
    }
  }

  get isChanged(): boolean {
    return this.#changed().length > 0;
  }

  /**
   * Restores the value, and returns `result` with copies of the changed parts and their holders.
   * Does nothing if one of those is an instance of a class, whose private fields cannot be copied.
   */
  moveChanges<Result>(result: Result): { result: Result; changes: "none" | "moved" | "left" } {
    const changed = this.#changed();
    if (changed.length === 0) return { result, changes: "none" };
    const copies = new Map<unknown, object>();
    const affected = new Set(changed);
    for (const part of affected) {
      if (plainClassOf(part) === undefined) return { result, changes: "left" };
      copies.set(part, blankLike(part));
      for (const holder of this.#parts.get(part)?.holders ?? []) affected.add(holder);
    }
    const isNewOrCopied = (part: unknown): part is object =>
      isObject(part) && (copies.has(part) || !this.#parts.has(part));
    const moved = <Part>(part: Part): Part => (copies.get(part) ?? part) as Part;
    const reached = new Set<object>(isNewOrCopied(result) ? [result] : []);
    for (const part of reached) {
      const content = contentOf(part);
      for (const held of content.filter(isNewOrCopied)) reached.add(held);
      if (!copies.has(part) && !content.some((held) => copies.has(held))) continue;
      fill(moved(part), content.map(moved));
    }
    for (const part of changed) fill(part, this.#parts.get(part)?.content ?? []);
    return { result: moved(result), changes: "moved" };
  }

  #changed(): object[] {
    const changed: object[] = [];
    for (const [part, { content }] of this.#parts) {
      if (!isSame(content, contentOf(part))) changed.push(part);
    }
    return changed;
  }
}

function plainClassOf(part: object): string | undefined {
  const prototype = Reflect.getPrototypeOf(part);
  if (prototype === null || prototype === Object.prototype) return "Object";
  const name = builtInClassOf(part);
  return PLAIN_CLASSES.has(name) && prototype.constructor?.name === name ? name : undefined;
}

function contentOf(part: object, onHidden?: (field: PropertyDescriptor) => void): Content {
  const name = plainClassOf(part);
  if (name === "Array" || name === "Set") return [...(part as Iterable<unknown>)];
  if (name === "Map") return [...(part as Map<unknown, unknown>)].flat();
  if (name === "Date") return [Number(part)];
  if (ArrayBuffer.isView(part) && "length" in part) return [(part as Uint8Array).join()];
  const content: unknown[] = [];
  for (const key of Reflect.ownKeys(part)) {
    const field = Reflect.getOwnPropertyDescriptor(part, key) ?? {};
    // A getter may make a new object at each call, which would look like a change.
    if (field.enumerable === true && "value" in field) content.push(key, field.value);
    else onHidden?.(field);
  }
  return content;
}

/** Replaces an object's content. */
function fill(part: object, content: Content): void {
  const name = plainClassOf(part);
  if (name === "Map" || name === "Set") (part as Set<unknown>).clear();
  if (name === "Array") Object.assign(part, content, { length: content.length });
  else if (name === "Date") (part as Date).setTime(content[0] as number);
  else if (name === "Set") for (const value of content) (part as Set<unknown>).add(value);
  else if (name === "Map")
    forPairs(content, (...pair) => (part as Map<unknown, unknown>).set(...pair));
  else {
    forPairs(contentOf(part), (key) => Reflect.deleteProperty(part, key));
    forPairs(content, (key, value) => {
      // The fields of a sealed object are still there, and take only a new value.
      const field = Object.hasOwn(part, key) ? { value } : { value, ...ORDINARY_FIELD };
      Reflect.defineProperty(part, key, field);
    });
  }
}

/** An object of the same plain class for `fill`. It keeps the getters, and is never frozen. */
function blankLike(part: object): object {
  if (plainClassOf(part) !== "Object") return new (part.constructor as new () => object)();
  const fields: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(part);
  for (const field of Object.values(fields)) field.configurable = true;
  return Object.create(Reflect.getPrototypeOf(part), fields) as object;
}

function isSame(one: Content, other: Content): boolean {
  return one.length === other.length && one.every((held, at) => Object.is(held, other[at]));
}

function forPairs(content: Content, visit: (key: PropertyKey, value: unknown) => unknown): void {
  for (let at = 0; at < content.length; at += 2) visit(content[at] as PropertyKey, content[at + 1]);
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
