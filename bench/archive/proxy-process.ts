// The delaying proxy as a process, started by `fork` with the store's endpoint and the delay. In the
// process of the client, each upload would hold up the sends that are timed.
import process from "node:process";
import { startDelayingProxy } from "../../test/kit/faults/delaying-proxy.ts";

const [endpoint = "", delayMs] = process.argv.slice(2);
const proxy = await startDelayingProxy(endpoint, Number(delayMs));
process.once("disconnect", () => void proxy.stop());
process.send?.(proxy.endpoint);
