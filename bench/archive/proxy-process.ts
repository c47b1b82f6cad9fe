// A delaying proxy as a process, started by `fork` with the store's endpoint and the delay. In the
// process of the client, each upload would hold up the sends that are timed.
import process from "node:process";
import { TcpBalancer } from "../../test/kit/faults/tcp-balancer.ts";

const [endpoint = "", delayMs] = process.argv.slice(2);
const proxy = await TcpBalancer.start([Number(new URL(endpoint).port)]);
proxy.roundTripMs = Number(delayMs);
process.once("disconnect", () => void proxy[Symbol.asyncDispose]());
process.send?.(`http://${proxy.address}`);
