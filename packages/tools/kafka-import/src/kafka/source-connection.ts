import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { beginScram } from "@stratalog/access/scram-client";
import {
  type Api,
  apiVersionsApi,
  KAFKA_ERRORS,
  MalformedMessage,
  MessageReader,
  MessageWriter,
  readResponseHeader,
  type RequestTo,
  type ResponseOf,
  saslAuthenticateApi,
  saslHandshakeApi,
  writeRequestHeader,
} from "@stratalog/kafka-protocol";
import { importError } from "../core/import-error.ts";
import type { FrameSocket } from "./frame-socket.ts";
import { checkErrorCode } from "./kafka-failure.ts";

/** Credentials for SASL authentication. */
export interface SourceLogIn {
  readonly mechanism: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";
  readonly user: string;
  readonly password: string;
}

/** Restricts the versions of an API that a call may use. */
export interface VersionRange {
  readonly min?: number;
  readonly max?: number;
}

/** The name in the source's logs and quotas. */
const CLIENT_ID = "strata-import";
/**
 * Limits the array elements in a response. Metadata needs seven for a partition with three
 * replicas.
 */
const ELEMENTS_MAX = 10_000_000;

/** Requests to one broker of Kafka, each in the newest version that both sides know. */
export class SourceConnection {
  readonly #socket: FrameSocket;
  #served: ResponseOf<typeof apiVersionsApi>["apiKeys"] = [];
  #correlationId = 0;

  private constructor(socket: FrameSocket) {
    this.#socket = socket;
  }

  /** Asks for the broker's API versions, and authenticates. */
  static async open(
    socket: FrameSocket,
    logIn: SourceLogIn | undefined,
  ): Promise<SourceConnection> {
    const connection = new SourceConnection(socket);
    // Every broker answers version 0.
    const greeting = { clientSoftwareName: "", clientSoftwareVersion: "" };
    const { errorCode, apiKeys } = await connection.#exchange(apiVersionsApi, 0, greeting);
    checkErrorCode(errorCode, "to list its API versions");
    connection.#served = apiKeys;
    if (logIn !== undefined) await connection.#logIn(logIn);
    return connection;
  }

  /** Rejects with UNSUPPORTED_VERSION when the broker has no version in the range. */
  async call<A extends Api>(
    api: A,
    request: RequestTo<A>,
    { min = 0, max = api.versions[1] }: VersionRange = {},
  ): Promise<ResponseOf<A>> {
    const served = this.#served.find(({ apiKey }) => apiKey === api.key);
    const version = Math.min(max, served?.maxVersion ?? -1);
    if (version < Math.max(min, api.versions[0], served?.minVersion ?? 0)) {
      const message = `the source at ${this.#socket.label} serves no usable version of ${api.name}`;
      throw importError("UNSUPPORTED_VERSION", message);
    }
    return await this.#exchange(api, version, request);
  }

  async #exchange<A extends Api>(
    api: A,
    apiVersion: number,
    request: RequestTo<A>,
  ): Promise<ResponseOf<A>> {
    const correlationId = this.#correlationId;
    this.#correlationId = (correlationId + 1) % 2 ** 31;
    const writer = new MessageWriter();
    const header = { apiKey: api.key, apiVersion, correlationId, clientId: CLIENT_ID };
    writeRequestHeader(writer, api, header);
    api.writeRequest(writer, apiVersion, request);
    const reader = new MessageReader(await this.#socket.exchange(writer.finish()), ELEMENTS_MAX);
    try {
      if (readResponseHeader(reader, api, apiVersion) !== correlationId) {
        throw new MalformedMessage("it answers another request");
      }
      // The table of `api` gives both the codec and the type.
      return api.readResponse(reader, apiVersion) as ResponseOf<A>;
    } catch (error) {
      if (!(error instanceof MalformedMessage)) throw error;
      const answer = `the response of the source at ${this.#socket.label} to ${api.name}`;
      const failure = importError("BROKER_NOT_AVAILABLE", `${answer} is wrong: ${error.message}`);
      this.#socket.close(failure);
      throw failure;
    }
  }

  async #logIn({ mechanism, user, password }: SourceLogIn): Promise<void> {
    const refuse = (problem: string): never => {
      throw importError("AUTHENTICATION_FAILED", `the source at ${this.#socket.label} ${problem}`);
    };
    const { errorCode, mechanisms } = await this.call(saslHandshakeApi, { mechanism }, { min: 1 });
    if (errorCode !== KAFKA_ERRORS.NONE) {
      const offered =
        mechanisms.length === 0 ? "no authentication on this port" : mechanisms.join(", ");
      refuse(`does not offer ${mechanism}; it offers ${offered}`);
    }
    const step = async (message: string): Promise<string> => {
      const answer = await this.call(saslAuthenticateApi, { authBytes: encodeUtf8(message) });
      if (answer.errorCode === KAFKA_ERRORS.NONE) return decodeUtf8(answer.authBytes);
      return refuse(`refuses ${user}: ${answer.errorMessage ?? "wrong name or password"}`);
    };
    if (mechanism === "PLAIN") {
      await step(`\0${user}\0${password}`);
      return;
    }
    const attempt = beginScram(mechanism, { user, password });
    const proof = await attempt.prove(await step(attempt.clientFirst));
    if (proof === undefined) refuse("has sent a challenge that is not acceptable");
    else if ((await step(proof.clientFinal)) !== proof.serverFinal) {
      refuse(`cannot prove that it knows the password of ${user}`);
    }
  }
}
