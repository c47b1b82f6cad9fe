import { createHash, timingSafeEqual } from "node:crypto";
import { CodedError, machineRandom, randomUuid } from "@stratalog/base";
import { readConsoleFile } from "@stratalog/broker";
import type { Stratalog } from "@stratalog/client";
import { type CallTarget, ConsoleSite, HttpListener } from "@stratalog/gateways";
import type { CliContext } from "../shared/cli-context.ts";
import { type ConnectionOptions, profileFor, useClient } from "../shared/client-command.ts";
import { clusterAddresses } from "../shared/cluster-address.ts";
import { whenAborted } from "../shared/when-aborted.ts";
import { LOOPBACK } from "../dev-cluster/dev-directory.ts";
import { clientWarnings } from "../output/client-warnings.ts";
import { openRegistry } from "../shared/open-registry.ts";
import { openBrowser } from "./open-browser.ts";

/** Options of `strata console`. */
export interface ConsoleCommandOptions extends ConnectionOptions {
  readonly port?: number;
  readonly readOnly?: boolean;
  readonly open: boolean;
}

/** Runs `strata console` until Ctrl-C. */
export function runConsole(options: ConsoleCommandOptions, context: CliContext): Promise<void> {
  const { output, signal } = context;
  return useClient(options, async (client) => {
    const registry = await openRegistry(options);
    await client.connection({ signal });
    const key = randomUuid(machineRandom);
    const listener = new HttpListener({
      host: LOOPBACK,
      port: options.port ?? 0,
      logger: clientWarnings,
      pages: {},
      site: new ConsoleSite({
        admit: ({ headers }) => {
          checkKey(headers.authorization, key);
          return clientTarget(client);
        },
        readFile: readConsoleFile,
        registry,
        hosts: [],
        clusterName: await clusterNameOf(options),
        isReadOnly: options.readOnly === true,
      }),
    });
    const url = `http://${LOOPBACK}:${await listener.start()}/#/?token=${key}`;
    let cleanUp: (() => Promise<void>) | undefined;
    try {
      output.line(url);
      output.note("Ctrl-C closes the console.");
      if (options.open && process.stdout.isTTY) cleanUp = await openBrowser(url);
      await new Promise<void>((resolve) => whenAborted(signal, resolve));
    } finally {
      await listener.stop();
      await cleanUp?.();
    }
  });
}

/** With `--brokers`, a profile may only lend its credentials to another cluster. */
async function clusterNameOf(options: ConsoleCommandOptions): Promise<string | undefined> {
  const { profile } = await profileFor(options);
  if (profile !== undefined && options.brokers === undefined) return profile;
  return (await clusterAddresses(options.brokers))[0];
}

/** Calls have the client's rights, so other users of this machine must not make them without `key`. */
function checkKey(authorization: string | undefined, key: string): void {
  const digest = (text = ""): Buffer => createHash("sha256").update(text).digest();
  if (timingSafeEqual(digest(authorization), digest(`Bearer ${key}`))) return;
  throw refusal("this tab does not have the console's key");
}

/** The detail makes the page point to the terminal, because a login of its own would not help. */
function refusal(message: string): CodedError {
  return new CodedError("AUTHENTICATION_FAILED", message, { details: { isByCommand: true } });
}

function clientTarget(client: Stratalog): CallTarget {
  return async (brokerId, { method, request, timeoutMs }) => {
    try {
      const connection = await client.connection({ brokerId });
      const message: unknown = method.codec.requestDeserialize(request);
      // The method is known only at run time; its own codec has decoded the message.
      return await connection.call(method.service, method.name as never, message as never, {
        timeoutMs,
      });
    } catch (error) {
      const { code, message } = CodedError.from(error);
      throw code === "AUTHENTICATION_FAILED" ? refusal(message) : error;
    }
  };
}
