import {
  KAFKA_ERRORS,
  MessageWriter,
  saslAuthenticateApi,
  saslHandshakeApi,
} from "@stratalog/kafka-protocol";
import {
  type KafkaCall,
  kafkaHandler,
  type KafkaHandler,
  type ResponseWriter,
} from "../handler.ts";
import type { SaslFailure } from "./connection-log-in.ts";

const handshakeHandler = kafkaHandler(saslHandshakeApi, "connect", ({ mechanism }, call) => {
  const { logIn, version } = call;
  const failure = logIn.begin(mechanism, { isBare: version === 0 });
  if (failure !== undefined) closeFor(failure, call);
  return { errorCode: KAFKA_ERRORS[failure?.error ?? "NONE"], mechanisms: logIn.mechanisms };
});

const authenticateHandler = kafkaHandler(saslAuthenticateApi, "connect", async (request, call) => {
  const result = await call.logIn.answer(request.authBytes);
  if ("reply" in result) {
    const { reply: authBytes, lifetimeMs: sessionLifetimeMs } = result;
    return { errorCode: KAFKA_ERRORS.NONE, errorMessage: null, authBytes, sessionLifetimeMs };
  }
  closeFor(result, call);
  // Clients give up after any error here, but try again after a closed connection.
  if (result.error === undefined) return undefined;
  return {
    errorCode: KAFKA_ERRORS[result.error],
    errorMessage: result.reason,
    authBytes: new Uint8Array(0),
  };
});

/** The handlers of a login. */
export const saslHandlers: readonly KafkaHandler[] = [handshakeHandler, authenticateHandler];

/**
 * Handles a bare message: one of SASL that is a frame by itself, as after version 0 of
 * SaslHandshake. Its answer has no place for an error.
 */
export const bareMessageHandler: KafkaHandler = {
  api: saslAuthenticateApi,
  operation: "connect",
  handle: async (reader, call) => {
    const result = await call.logIn.answer(reader.bytes(reader.remaining));
    if ("reply" in result) return (writer) => writer.bytes(result.reply);
    closeFor(result, call);
    return undefined;
  },
};

/** The answer to a bare message, behind its length. */
export function encodeBareMessage(write: ResponseWriter): readonly Uint8Array[] {
  const writer = new MessageWriter();
  write(writer);
  const length = Buffer.alloc(4);
  length.writeInt32BE(writer.size);
  return [length, ...writer.finish()];
}

function closeFor({ reason }: SaslFailure, call: KafkaCall): void {
  call.closeAfterAnswer(`its authentication failed: ${reason}`);
}
