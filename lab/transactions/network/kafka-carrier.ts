import { answered, type HeldRequests, type RequestKind } from "./held-requests.ts";
import { type Carrier, onMessages } from "./relay.ts";

const LENGTH_BYTES = 4;
const KIND_OF_API_KEY: Readonly<Record<number, RequestKind>> = {
  0: "produce",
  24: "add",
  25: "add group",
  26: "end",
  28: "offsets",
};

/** Kafka's protocol. A held request arrives on its own connection, which stays open for it. */
export function kafkaCarrier(held: HeldRequests): Carrier {
  return (client, broker) => {
    let isHolding = false;
    broker.pipe(client);
    client.on("close", () => isHolding || broker.end());
    onMessages(client, LENGTH_BYTES, (request) => {
      if (isHolding) return;
      const deliver = async (): Promise<boolean> => {
        if (broker.destroyed) return false;
        broker.write(request);
        return answered(broker, "data").finally(() => broker.destroy());
      };
      const kind = KIND_OF_API_KEY[request.readInt16BE(LENGTH_BYTES)];
      isHolding = held.offer(kind, request, { deliver });
      if (!isHolding) return void broker.write(request);
      broker.unpipe(client).resume();
      client.destroy();
    });
  };
}
