import { CodedError, FIRST_FEATURE_LEVELS } from "@stratalog/base";
import { ConsoleRelay, ConsoleSite, type Pages, plain } from "@stratalog/gateways";
import type { Services } from "@stratalog/services";
import type { BrokerConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import type { Peers } from "../lifecycle/peers.ts";

const RELAY_METHOD = "console.call";
const IS_OFF = "the console is off on this broker: set console.mode, or run `strata console`";

/**
 * The web console of a broker. The HTTP port opens before the services exist, so calls fail until
 * `open`. Created by `startBroker`.
 */
export class BrokerConsole {
  /** Undefined when the console is off. */
  readonly site: ConsoleSite | undefined;
  /** A page that stands in for a console that is off. */
  readonly pages: Pages;
  readonly #environment: Environment;
  #relay: ConsoleRelay | undefined;

  constructor(environment: Environment, { webConsole }: BrokerConfig) {
    this.#environment = environment;
    this.pages = webConsole === undefined ? { "/": () => plain(404, IS_OFF) } : {};
    this.site =
      webConsole &&
      new ConsoleSite({
        ...webConsole,
        readFile: (name) => environment.readConsoleFile(name),
        target: (broker, call) =>
          this.#relay?.call(broker, call) ??
          Promise.reject(new CodedError("BROKER_NOT_AVAILABLE", "the broker is starting")),
      });
  }

  /** Answers calls from now on. A broker answers for the consoles of others even without its own. */
  open(services: Services, { hub, claims }: Peers): void {
    const { clock, timers, logger } = this.#environment;
    const relay = new ConsoleRelay({
      listener: "client",
      clock,
      timers,
      services,
      logger: logger.child({ part: "console" }),
      send: async (peer, message, timeoutMs) => {
        if (claims.get(peer)?.featureLevels.max === FIRST_FEATURE_LEVELS.max) {
          throw new CodedError("UNSUPPORTED_VERSION", `broker ${peer} runs an earlier release`);
        }
        return await hub.calls.call(peer, RELAY_METHOD, message, { timeoutMs });
      },
    });
    hub.calls.handle(RELAY_METHOD, "members", (from, message) => relay.answerPeer(from, message));
    this.#relay = relay;
  }
}
