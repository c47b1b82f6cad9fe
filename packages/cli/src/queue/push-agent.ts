import http from "node:http";
import https from "node:https";
import { isLoopbackUrl } from "@stratalog/base";
import type { Output } from "../output/output.ts";

/** A server that closes an idle connection as a request leaves would cost that job an attempt. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 1_000 };

/** What the types of Node 20 do not declare. */
interface ProxyAwareAgent {
  readonly options?: { readonly proxyEnv?: object };
}

/** Makes the agent for the connections to `url`. It uses a proxy where Node would. */
export function pushAgent(url: URL, output: Output): http.Agent {
  // A proxy cannot reach this machine's loopback, and must not get such jobs unencrypted.
  const proxyEnv = isLoopbackUrl(url) ? {} : nodeProxyEnv(output);
  const options = { ...AGENT_OPTIONS, proxyEnv };
  return url.protocol === "https:" ? new https.Agent(options) : new http.Agent(options);
}

/** Node applies NODE_USE_ENV_PROXY and --use-env-proxy only to its global agents. */
function nodeProxyEnv(output: Output): object | undefined {
  const proxyEnv = (http.globalAgent as ProxyAwareAgent).options?.proxyEnv;
  if (proxyEnv === undefined && process.env["NODE_USE_ENV_PROXY"] === "1") {
    output.note(
      `warning: Node ${process.versions.node} ignores NODE_USE_ENV_PROXY, so the worker connects ` +
        "directly. To use a proxy, run it with Node 22.21, 24.5 or later.",
    );
  }
  return proxyEnv;
}
