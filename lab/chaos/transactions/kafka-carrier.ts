import type { Carrier } from "../../../test/kit/faults/tcp-balancer.ts";
import { answered, type HeldRequests, type RequestKind } from "./held-requests.ts";
import { onMessages } from "./messages.ts";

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
  return (client, broker, detach) => {
    let isHolding = false;
    broker.pipe(client);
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
      detach();
      client.destroy();
    });
  };
}
