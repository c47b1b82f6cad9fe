import { z } from "zod";
import { nonEmptyText } from "./setting-types.ts";

/** Settings of the web console. */
export const consoleSettings = {
  "console.mode": z
    .enum(["auto", "on", "read-only", "off"])
    .default("auto")
    .describe(
      "The web console on the HTTP port. auto: on if that port is bound to loopback, or has " +
        "TLS while the cluster enforces access; off if clients must show a certificate and " +
        "browsers need not.",
    ),
  "console.url": nonEmptyText()
    .optional()
    .describe("Address at which browsers reach this console. Unset: the bound host and port."),
  "console.hosts": nonEmptyText()
    .optional()
    .describe(
      "Host names, with commas between, under which the console is served besides loopback, " +
        "the bound host and that of console.url.",
    ),
  "console.schema.registry.url": nonEmptyText()
    .optional()
    .describe("Schema registry by which the console decodes Avro and Protobuf. Unset: none."),
  "console.schema.registry.auth.file": nonEmptyText()
    .optional()
    .describe("File with user:password, or a bearer token, for that registry. Read at the start."),
  "console.schema.registry.ca.file": nonEmptyText()
    .optional()
    .describe("Authorities of that registry's certificate, in PEM. Unset: those that Node trusts."),
};
