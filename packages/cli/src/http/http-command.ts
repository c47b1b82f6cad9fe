import { type Command, Option } from "commander";
import { authInsecureOption } from "../shared/auth-options.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { addressOptions, routeOption } from "../shared/client-command.ts";
import { byteSize, hostName, valuesOf, wholeNumber } from "../shared/option-parsers.ts";
import { CLUSTER_GROUP, withTlsOptions } from "../shared/tls-options.ts";
import type { HttpCommandOptions } from "./run-http.ts";

const EXAMPLES = `
Examples:
  strata http
  curl "http://127.0.0.1:9640/v1/topics/orders/records?key=o-17" -d '{"cents":500}'
  strata http --profile production --host 0.0.0.0 --listen-cert cert.pem --listen-key key.pem

Each request brings its own token, so the gateway has no login. It takes the addresses and the CA
of a profile, but never the credentials of a profile or a variable. /v1/openapi.json lists the routes.`;

/** The flag for the names that a gateway accepts in `Host`. */
export function allowHostOption(description: string): Option {
  return new Option("--allow-host <name>", description)
    .argParser((text, previous: readonly string[]) => [
      ...previous,
      ...valuesOf(text).map(hostName),
    ])
    .default([]);
}

/** Adds `strata http`. */
export function addHttpCommand(program: Command, context: CliContext): void {
  const command = program
    .command("http")
    .summary("serve records, events and jobs over HTTP")
    .description("Runs a gateway that serves the HTTP API of a cluster until Ctrl-C or SIGTERM.")
    .option("--host <address>", "address to listen on", "127.0.0.1")
    .option("--port <number>", "port to listen on (default: 9640)", wholeNumber(0, 65_535))
    .option("--listen-cert <file>", "serve HTTPS with this certificate, in PEM format")
    .option("--listen-key <file>", "private key of that certificate")
    .option("--insecure", "let other machines connect without TLS or access control")
    .addOption(
      allowHostOption("serve a cluster without access control under this name too (repeatable)"),
    )
    .option("--memory <size>", "memory for requests in progress (default: 512MiB)", byteSize);
  for (const option of [...addressOptions(), routeOption(), authInsecureOption()]) {
    command.addOption(option.helpGroup(CLUSTER_GROUP));
  }
  withTlsOptions(command)
    .addHelpText("after", EXAMPLES)
    .action(async (options: HttpCommandOptions) => {
      const isTyped = (name: string): boolean => command.getOptionValueSource(name) === "cli";
      const { runHttp } = await import("./run-http.ts");
      const isCertificateTyped = isTyped("tlsCert") || isTyped("tlsKey");
      await runHttp({ ...options, isCertificateTyped }, context, (text) => command.error(text));
    });
}
