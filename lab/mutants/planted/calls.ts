import type { Mutant } from "../mutant.ts";

const CLIENT = "packages/client/src/grpc/client-call-stream.ts";
const BROKER = "packages/server/gateways/src/grpc/call-stream";

/** Bugs in call streams. */
export const PLANTED_IN_CALLS: readonly Mutant[] = [
  {
    id: "a call whose stream broke is sent again as a unary call",
    path: CLIENT,
    find: "pending.settle(unansweredError(error))",
    replace: 'pending.settle(error.code === "CLOSED" ? unansweredError(error) : "unsent")',
  },
  {
    id: "a call that was aborted while it waited for the greeting is sent",
    path: CLIENT,
    find: "this.#waiting.delete(pending)",
    replace: "this.#waiting.has(pending)",
  },
  {
    id: "answers are taken to arrive in the order of their calls",
    path: CLIENT,
    find: "for (const { id, response, error } of answers) {",
    replace: "for (const { response, error } of answers) {\n      const [id] = this.#sent.keys();",
  },
  {
    id: "a stopping broker ends the stream before it has answered",
    path: `${BROKER}/call-session.ts`,
    find: " && this.#unansweredCount === 0",
    replace: "",
  },
  {
    id: "a call without a token gets the user of an earlier call",
    path: `${BROKER}/call-service.ts`,
    find: "withHeader(call, authorization)",
    replace: 'withHeader(call, (call.last = authorization || call.last || ""))',
  },
  {
    id: "the parts of a small message overwrite each other",
    path: "packages/formats/protocol/src/message-parts.ts",
    find: "position += part.length;",
    replace: "",
  },
];
