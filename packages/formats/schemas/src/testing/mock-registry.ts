import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { encodeUtf8 } from "@stratalog/base";
import type { Registry, SchemaQuery } from "../registry.ts";

/** A registry in memory, which can also listen on loopback. Each subject has one version. */
export class MockRegistry implements AsyncDisposable {
  /** What it was asked over HTTP. */
  readonly requests: { readonly path: string; readonly authorization: string | undefined }[] = [];
  readonly #entries: { readonly id: number; readonly subject: string }[] = [];
  /** Subjects that are soft-deleted. Their schemas are still found by id. */
  readonly deletedSubjects = new Set<string>();
  #server: Server | undefined;

  /** Returns the id. A reference has the name of its subject. */
  add(
    subject: string,
    schemaType: "AVRO" | "PROTOBUF" | "JSON",
    schema: unknown,
    references: readonly string[] = [],
  ): number {
    const entry = {
      id: this.#entries.length + 1,
      subject,
      version: 1,
      schemaType,
      schema: schemaType === "PROTOBUF" ? schema : JSON.stringify(schema),
      references: references.map((name) => ({ name, subject: name, version: 1 })),
    };
    return this.#entries.push(entry);
  }

  readonly ask: Registry = (query) => {
    const body = this.#bodyOf(query);
    return Promise.resolve(body ? { body } : { problem: "no such schema", isUnknown: true });
  };

  /** Resolves with its address. */
  async listen(): Promise<string> {
    const server = createServer(({ url: path = "", headers: { authorization } }, response) => {
      this.requests.push({ path, authorization });
      const [, kind, subject = "", id] = path.split(/[/?]/).map(decodeURIComponent);
      const includeDeleted = path.endsWith("?deleted=true");
      const body = this.#bodyOf(
        kind === "schemas" ? { id: Number(id) } : { subject, version: 1, includeDeleted },
      );
      response.writeHead(body ? 200 : 404).end(body);
    });
    this.#server = server;
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#server?.listening === true) await once(this.#server.close(), "close");
  }

  #bodyOf(query: SchemaQuery): Uint8Array | undefined {
    if ("subject" in query && !query.includeDeleted && this.deletedSubjects.has(query.subject)) {
      return undefined;
    }
    const entry = this.#entries.findLast(({ id, subject }) =>
      "id" in query ? id === query.id : subject === query.subject,
    );
    return entry && encodeUtf8(JSON.stringify(entry));
  }
}
