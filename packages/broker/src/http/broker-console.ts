import { present } from "@stratalog/base";
import {
  ConsoleRelay,
  ConsoleSite,
  type HttpAuthenticator,
  type Pages,
  plain,
  type Site,
} from "@stratalog/gateways";
import { declareCall, RAW_BODY } from "@stratalog/raft-host";
import type { Registry } from "@stratalog/schemas";
import type { Services } from "@stratalog/services";
import type { BrokerConfig, ConsoleConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import type { Peers } from "../lifecycle/peers.ts";

/** Peer call that carries a call of the console to another broker. `ConsoleRelay` encodes it. */
const CONSOLE_CALL = declareCall({
  method: "console.call",
  callers: "members",
  request: RAW_BODY,
  answer: RAW_BODY,
});
const IS_OFF = "the console is off on this broker: set console.mode, or run `strata console`";
const AWAITS_ENFORCE =
  "the console is off until the cluster enforces access: set console.mode, or run `strata console`";

/** The web console of a broker. */
export class BrokerConsole {
  /** Undefined when the console is off. */
  readonly site: Site | undefined;
  /** A page that stands in for a console that is off. */
  readonly pages: Pages;
  readonly #environment: Environment;
  #relay: ConsoleRelay | undefined;
  #services: Services | undefined;

  constructor(
    environment: Environment,
    { webConsole }: BrokerConfig,
    authenticator: HttpAuthenticator,
  ) {
    this.#environment = environment;
    this.pages = webConsole === undefined ? { "/": () => plain(404, IS_OFF) } : {};
    if (webConsole === undefined) return;
    const site = new ConsoleSite({
      ...webConsole,
      readFile: (name) => environment.readConsoleFile(name),
      registry: registryOf(environment, webConsole),
      demandRead: async (request, topic) => {
        await authenticator.demand(request, "fetch", topic);
      },
      admit: async (request, operation) => {
        const principal = await authenticator.admit(request, operation);
        const relay = present(this.#relay, "a request is admitted only after `open`");
        return (broker, call) => relay.call(principal, broker, call);
      },
    });
    this.site = webConsole.requiresAccessControl ? this.#whileEnforced(site) : site;
  }

  /** Answers calls from now on. A broker answers for the consoles of others even without its own. */
  open(services: Services, { hub }: Peers): void {
    const { clock, timers, logger } = this.#environment;
    const relay = new ConsoleRelay({
      listener: "client",
      clock,
      timers,
      services,
      logger: logger.child({ part: "console" }),
      send: (peer, message, timeoutMs) => CONSOLE_CALL.ask(hub.calls, peer, message, { timeoutMs }),
    });
    CONSOLE_CALL.serve(hub.calls, (message, from) => relay.answerPeer(from, message));
    this.#relay = relay;
    this.#services = services;
  }

  #whileEnforced(site: Site): Site {
    return {
      answer: (...request) =>
        this.#services?.metadata.image.access.mode === "enforce"
          ? site.answer(...request)
          : Promise.resolve(plain(404, AWAITS_ENFORCE)),
    };
  }
}

function registryOf(environment: Environment, config: ConsoleConfig): Registry | undefined {
  if (config.schemaRegistry === undefined) return undefined;
  const { url, authFile, caFile } = config.schemaRegistry;
  const read = (path: string | undefined, setting: string): string | undefined =>
    path && environment.readTextFile(path, setting);
  const credentials = read(authFile, "console.schema.registry.auth.file")?.replace(/[\r\n]+$/, "");
  return environment.openSchemaRegistry({
    url,
    credentials,
    ca: read(caFile, "console.schema.registry.ca.file"),
  });
}
