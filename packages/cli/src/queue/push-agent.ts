import http from "node:http";
import https from "node:https";
import type { Duplex } from "node:stream";
import { isLoopbackUrl } from "@stratalog/base";
import type { Output } from "../output/output.ts";

/** A server that closes an idle connection as a request leaves would cost that job an attempt. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 1_000 };

/** What the types of Node 20 do not declare. */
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
export function pushAgent(url: URL, output: Output): http.Agent {
  // A proxy cannot reach this machine's loopback, and must not get such jobs unencrypted.
  const proxyEnv = isLoopbackUrl(url) ? {} : nodeProxyEnv(output);
  const options = { ...AGENT_OPTIONS, proxyEnv };
  return url.protocol === "https:" ? new TunnelClosingAgent(options) : new http.Agent(options);
}

/** Node applies NODE_USE_ENV_PROXY and --use-env-proxy only to its global agents. */
function nodeProxyEnv(output: Output): http.ProxyEnv | undefined {
  const proxyEnv = (http.globalAgent as ProxyAwareAgent).options?.proxyEnv;
  if (proxyEnv === undefined && process.env["NODE_USE_ENV_PROXY"] === "1") {
    output.note(
      `warning: Node ${process.versions.node} ignores NODE_USE_ENV_PROXY, so the worker connects ` +
        "directly. To use a proxy, run it with Node 22.21, 24.5 or later.",
    );
  }
  return proxyEnv;
}
