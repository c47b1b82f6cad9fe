/** What `AsyncDisposableStack` does, which Node 20 lacks. */
export class Disposables implements AsyncDisposable {
  readonly #all: AsyncDisposable[] = [];

  use<Resource extends AsyncDisposable | undefined>(resource: Resource): Resource {
    if (resource !== undefined) this.#all.push(resource);
    return resource;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const resource of this.#all.toReversed()) await resource[Symbol.asyncDispose]();
  }
}
