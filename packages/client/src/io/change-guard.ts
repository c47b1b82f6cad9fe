/** What an object holds directly, as pairs of a key and a value. */
type Content = readonly (readonly [key: unknown, value: unknown])[];

/** How to read, fill and make one kind of object. */
interface Kind<T extends object = object> {
  read(object: T): Content;
  write(object: T, content: Content): void;
  /** An object of the same kind and size, for `write`. */
  blank(object: T): T;
}

const FIELDS: Kind = {
  // A getter may make a new object at each call, which would look like a change.
  read: (object) =>
    Reflect.ownKeys(object).flatMap((key) => {
      const field = Reflect.getOwnPropertyDescriptor(object, key);
      return field?.enumerable === true && "value" in field ? [[key, field.value] as const] : [];
    }),
  write(object, content) {
    for (const [key] of FIELDS.read(object)) Reflect.deleteProperty(object, key as PropertyKey);
    for (const [key, value] of content) Reflect.set(object, key as PropertyKey, value);
  },
  blank: (object) =>
    Object.create(Reflect.getPrototypeOf(object), configurableFields(object)) as object,
};

const LIST: Kind<unknown[]> = {
  read: (list) => [...list.entries()],
  write(list, content) {
    list.length = content.length;
    for (const [at, value] of content) list[at as number] = value;
  },
  blank: () => [],
};

const MAP: Kind<Map<unknown, unknown>> = {
  read: (map) => [...map],
  write(map, content) {
    map.clear();
    for (const [key, value] of content) map.set(key, value);
  },
  blank: () => new Map(),
};

const SET: Kind<Set<unknown>> = {
  read: (set) => [...set].map((value) => [undefined, value]),
  write(set, content) {
    set.clear();
    for (const [, value] of content) set.add(value);
  },
  blank: () => new Set(),
};

const DATE: Kind<Date> = {
  read: (date) => [[undefined, date.getTime()]],
  write: (date, content) => void date.setTime(content[0]?.[1] as number),
  blank: () => new Date(0),
};

/** By the name of the class, because `instanceof` knows the classes of one realm only. */
const KINDS = new Map<unknown, Kind>([
  ["Object", FIELDS],
  ["Array", LIST],
  ["Map", MAP],
  ["Set", SET],
  ["Date", DATE],
]);

/**
 * Remembers what a value holds, so that changes made in place can be noticed and moved to copies.
 * Copying the value beforehand would be simpler, but programs compare states, and constants inside
 * them, with `===`.
 */
export class ChangeGuard {
  readonly #contents: ReadonlyMap<object, Content>;

  constructor(value: unknown) {
    this.#contents = contentsFrom(value);
  }

  get isChanged(): boolean {
    return this.#changed().size > 0;
  }

  /**
   * Restores the value, and returns `result` with a copy in place of each part that was changed.
   * Returns undefined and does nothing if such a part is an instance of a class, which may have
   * private fields and so cannot be copied.
   */
  moveChanges<Result>(result: Result): { readonly result: Result } | undefined {
    const changed = this.#changed();
    if (changed.size === 0) return { result };
    const copies = new Map<unknown, object>();
    for (const part of this.#withHolders(changed)) {
      const kind = kindOf(part);
      if (kind === undefined) return undefined;
      copies.set(part, kind.blank(part));
    }
    for (const [part, content] of contentsFrom(result)) {
      if (!copies.has(part) && !content.some(([, value]) => copies.has(value))) continue;
      const moved = content.map(([key, value]) => [key, copies.get(value) ?? value] as const);
      (kindOf(part) ?? FIELDS).write(copies.get(part) ?? part, moved);
    }
    for (const part of changed) kindOf(part)?.write(part, this.#contents.get(part) ?? []);
    return { result: (copies.get(result) ?? result) as Result };
  }

  #changed(): ReadonlySet<object> {
    const changed = new Set<object>();
    for (const [part, before] of this.#contents) {
      if (!isSame(before, contentOf(part))) changed.add(part);
    }
    return changed;
  }

  /** The parts, and all that hold one of them, directly or not. */
  #withHolders(parts: ReadonlySet<object>): ReadonlySet<object> {
    const all = new Set(parts);
    for (let size = 0; size < all.size; ) {
      size = all.size;
      for (const [part, content] of this.#contents) {
        if (content.some(([, value]) => all.has(value as object))) all.add(part);
      }
    }
    return all;
  }
}

/** Whether a guard can see and undo every change to a value. A function can hide state of its own. */
export function isPlainData(value: unknown): boolean {
  return [...contentsFrom(value)].every(
    ([part, content]) => kindOf(part) !== undefined && !hasFunction(part, content),
  );
}

/**
 * A deep copy in which instances keep their class, but lack their private fields. Returns undefined
 * if the copy could reach the original through a function, or would lack built-in content.
 */
export function lookalikeOf<Value>(value: Value): Value | undefined {
  const contents = contentsFrom(value);
  const copies = new Map<unknown, object>();
  for (const [part, content] of contents) {
    const kind = kindOf(part);
    const isOrdinary =
      Object.prototype.toString.call(part) === "[object Object]" &&
      Reflect.ownKeys(part).length === content.length;
    if (hasFunction(part, content) || (kind === undefined && !isOrdinary)) return undefined;
    copies.set(part, (kind ?? FIELDS).blank(part));
  }
  for (const [part, content] of contents) {
    const copied = content.map(([key, field]) => [key, copies.get(field) ?? field] as const);
    (kindOf(part) ?? FIELDS).write(copies.get(part) as object, copied);
  }
  return (copies.get(value) ?? value) as Value;
}

function hasFunction(part: object, content: Content): boolean {
  if (content.some(([, field]) => typeof field === "function")) return true;
  if (Array.isArray(part)) return false;
  return Object.values(Object.getOwnPropertyDescriptors(part)).some(
    (field) => field.set !== undefined,
  );
}

/** The content of every object that can be reached from a value. */
function contentsFrom(root: unknown): ReadonlyMap<object, Content> {
  const contents = new Map<object, Content>();
  for (const waiting = [root]; waiting.length > 0; ) {
    const part = waiting.pop();
    if (typeof part !== "object" || part === null || contents.has(part)) continue;
    const content = contentOf(part);
    contents.set(part, content);
    for (const [, value] of content) waiting.push(value);
  }
  return contents;
}

function contentOf(part: object): Content {
  return (kindOf(part) ?? FIELDS).read(part);
}

/** Undefined for an instance of any other class. */
function kindOf(part: object): Kind | undefined {
  const prototype = Reflect.getPrototypeOf(part);
  if (prototype === null) return FIELDS;
  const name: unknown = prototype.constructor?.name;
  // Libraries have classes with these names too.
  const isBuiltIn = Object.prototype.toString.call(part) === `[object ${String(name)}]`;
  return isBuiltIn ? KINDS.get(name) : undefined;
}

function isSame(a: Content, b: Content): boolean {
  return (
    a.length === b.length &&
    a.every(([key, value], at) => Object.is(key, b[at]?.[0]) && Object.is(value, b[at]?.[1]))
  );
}

/** An object's fields with its getters, in a form that `write` can replace if it is frozen. */
function configurableFields(object: object): PropertyDescriptorMap {
  const fields: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(object);
  for (const field of Object.values(fields)) field.configurable = true;
  return fields;
}
