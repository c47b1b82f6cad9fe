import type { Stratalog } from "@stratalog/client";

/** The fetch streams that a client opens from now on, until they are cancelled or have ended. */
export async function watchOpenStreams(log: Stratalog, brokerIds: readonly number[]) {
  const streams = new Set<object>();
  for (const brokerId of brokerIds) {
    const connection = await log.connection({ brokerId });
    const open = connection.open.bind(connection);
    connection.open = (service, method, listener) => {
      if (service !== "FetchService") return open(service, method, listener);
      const onEnd: typeof listener.onEnd = (error) => {
        streams.delete(stream);
        listener.onEnd(error);
      };
      const stream = open(service, method, { ...listener, onEnd });
      const cancel = stream.cancel.bind(stream);
      stream.cancel = () => {
        streams.delete(stream);
        cancel();
      };
      streams.add(stream);
      return stream;
    };
  }
  return streams;
}
