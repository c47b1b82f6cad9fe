import { MessageReader, produceApi, readRequestHeader } from "@stratalog/kafka-protocol";

/** Whether a frame is a Produce with acks=0, which gets no answer. Throws MalformedMessage. */
export function isUnansweredRequest(frame: Uint8Array): boolean {
  const reader = new MessageReader(frame);
  const { apiKey, apiVersion } = readRequestHeader(reader, (key) =>
    key === produceApi.key ? produceApi : undefined,
  );
  if (apiKey !== produceApi.key || !produceApi.serves(apiVersion)) return false;
  return produceApi.readRequest(reader, apiVersion).acks === 0;
}
