import { z } from "zod";
import { nonEmptyText } from "./setting-types.ts";

/** Settings of the web console. */
export const consoleSettings = {
  "console.mode": z
    .enum(["auto", "on", "read-only", "off"])
    .default("auto")
    .describe(
      "Whether to serve the web console on the HTTP port. auto serves it if that port " +
        "listens on loopback, or if it has TLS and the cluster enforces access control. auto " +
        "never serves it if clients must present a certificate but browsers need not.",
    ),
  "console.cluster.name": nonEmptyText()
    .optional()
    .describe(
      "The name that the console shows on every page, such as production. It is visible " +
        "before the login. Defaults to the address in the browser.",
    ),
  "console.url": nonEmptyText()
    .optional()
    .describe(
      "The URL at which browsers reach this console. Defaults to the HTTP listener's host " +
        "and port.",
    ),
  "console.hosts": nonEmptyText()
    .optional()
    .describe(
      "Extra host names under which the console is served, separated by commas. Loopback, " +
        "the listener's host and the host of console.url are always allowed.",
    ),
  "console.schema.registry.url": nonEmptyText()
    .optional()
    .describe("The schema registry that the console uses to decode Avro and Protobuf."),
  "console.schema.registry.auth.file": nonEmptyText()
    .optional()
    .describe(
      "A file with user:password, or a bearer token, for the schema registry. It is read at " +
        "startup.",
    ),
  "console.schema.registry.ca.file": nonEmptyText()
    .optional()
    .describe(
      "The CA certificates that verify the schema registry, as a PEM file. Defaults to " +
        "those that Node trusts.",
    ),
};
