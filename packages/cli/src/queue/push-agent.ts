import http from "node:http";
import https from "node:https";
import type { Duplex } from "node:stream";
import { isLoopbackUrl } from "@stratalog/base";

/** A server that closes an idle connection as a request leaves would cost that job an attempt. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 1_000 };

/** What Node's types do not declare. */
interface ProxyAwareAgent {
  readonly options?: { readonly proxyEnv?: http.ProxyEnv };
}

/** What a request passes to its agent, because Node keeps the option `signal` from it. */
export interface AgentSignal {
  readonly connectionSignal?: AbortSignal;
}

/**
 * A request gets its socket only once the proxy's tunnel and the TLS handshake in it are complete.
 * If it ends sooner, Node leaves the connection to the proxy open.
 */
class TunnelClosingAgent extends https.Agent {
  override createConnection(
    options: https.RequestOptions & AgentSignal,
    onReady?: (error: Error | null, stream: Duplex) => void,
  ): Duplex | null | undefined {
    const socket = super.createConnection(options, (error, stream) => {
      onReady?.(error, stream);
      if (error) socket?.destroy();
    });
    options.connectionSignal?.addEventListener("abort", () => socket?.destroy());
    return socket;
  }
}

/** Makes the agent for the connections to `url`. It uses a proxy where Node would. */
export function pushAgent(url: URL): http.Agent {
  // Node applies NODE_USE_ENV_PROXY and --use-env-proxy only to its global agents.
  const asked = (http.globalAgent as ProxyAwareAgent).options?.proxyEnv;
  // A proxy cannot reach this machine's loopback, and must not get such jobs unencrypted.
  const proxyEnv = isLoopbackUrl(url) ? {} : asked;
  const options = { ...AGENT_OPTIONS, proxyEnv };
  return url.protocol === "https:" ? new TunnelClosingAgent(options) : new http.Agent(options);
}
