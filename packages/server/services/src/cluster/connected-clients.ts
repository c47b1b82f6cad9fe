/** A client of this broker and the topics that it has used. */
export interface ConnectedClient {
  /** IP address, without a port. */
  readonly address: string;
  /** Name that the client's configuration gives it; may be empty. */
  readonly clientId: string;
  /** Name and version of the client's software, once they are known. */
  readonly software: { readonly name: string; readonly version: string } | undefined;
  readonly topics: ReadonlySet<string>;
}

/**
 * The clients that are connected to this broker now. A gateway adds its clients only if its
 * protocol tells their software, as Kafka's does.
 */
export class ConnectedClients {
  readonly #clients = new Set<ConnectedClient>();

  /** Adds a client. Returns a function that removes it. */
  add(client: ConnectedClient): () => void {
    this.#clients.add(client);
    return () => {
      this.#clients.delete(client);
    };
  }

  all(): Iterable<ConnectedClient> {
    return this.#clients;
  }

  usersOf(topic: string): readonly ConnectedClient[] {
    return [...this.#clients].filter(({ topics }) => topics.has(topic));
  }
}
