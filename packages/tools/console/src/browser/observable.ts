import { useLayoutEffect, useState } from "preact/hooks";

/** A value that lives outside of the components that show it. */
export class Observable<T> {
  #value: T;
  readonly #listeners = new Set<() => void>();

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  /** Returns a function that stops listening. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/** The current value; the component renders again when it changes. */
export function useObserved<T>(observable: Observable<T>): T {
  const [, show] = useState(observable.value);
  useLayoutEffect(() => observable.listen(() => show(observable.value)), [observable]);
  return observable.value;
}
