import {
  LISTING_MAX,
  type ListedObject,
  type ListingOptions,
  type ObjectStore,
} from "../ports/object-store.ts";

/** Every object under a prefix, by name. It asks for the next page when the last one is used up. */
export async function* listAll(
  store: ObjectStore,
  prefix: string,
  { signal, ...first }: Omit<ListingOptions, "limit"> & { readonly signal?: AbortSignal } = {},
): AsyncIterable<ListedObject> {
  let from: ListingOptions = first;
  for (;;) {
    const page = await store.list(prefix, from, signal);
    yield* page;
    const last = page.at(-1);
    if (last === undefined || page.length < LISTING_MAX) return;
    from = { ...first, after: last.name };
  }
}
