// A client without `requestTimeoutMs` gives up after five seconds without a first answer, which a
// busy machine can take. In a test's process, a client whose calls have only timed out gets its whole
// timeout instead. One whose connections are refused, or whose time is simulated, gives up as usual.
// Vitest runs this file before each test file.
import { FirstContact } from "../../../packages/client/src/connection/core/first-contact.ts";
import { machineClock } from "../../../packages/formats/base/src/node/machine-clock.ts";

/** Only its advice tells that a broker in the error "no broker answered" was slow. */
const SLOW_BROKER = "Is a machine overloaded";

// Test files that share a process also share the class.
if (FirstContact.prototype.limitMs.name !== "waitForSlowBroker") {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own object below
  const { limitMs } = FirstContact.prototype;
  FirstContact.prototype.limitMs = function waitForSlowBroker(timeoutMs, failure) {
    const isRealTime = this.clock.monotonicMs === machineClock.monotonicMs;
    if (isRealTime && failure?.message.includes(SLOW_BROKER) === true) return timeoutMs;
    return limitMs.call(this, timeoutMs, failure);
  };
}
