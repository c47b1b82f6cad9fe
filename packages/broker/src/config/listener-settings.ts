import { z } from "zod";
import { nonEmptyText, parseScalar, whole } from "./setting-types.ts";

export const port = () => whole(0, 65_535);

/** A port that others connect to, so never 0. */
export const advertisedPort = () => whole(1, 65_535).optional();

/** The oldest TLS of a port. Many of Kafka's clients are set to 1.2, so their ports default to it. */
export function minTlsVersion(byDefault: "TLSv1.2" | "TLSv1.3") {
  return z
    .enum(["TLSv1.2", "TLSv1.3"])
    .default(byDefault)
    .describe("The oldest TLS version that clients may use on this port.");
}

/** Whether clients of the listener may, or must, show a certificate. */
export function clientAuth() {
  return z
    .enum(["none", "optional", "required"])
    .default("none")
    .describe(
      "Whether TLS clients may or must present a certificate (mutual TLS). The certificate " +
        "identifies their user.",
    );
}

/** Whether a gRPC listener relays calls. */
export function relay() {
  return z
    .preprocess(parseScalar, z.boolean())
    .optional()
    .describe(
      "Whether this listener passes calls on to other brokers, and takes those that others pass " +
        "on. A client that reaches one broker can then use all of them. Defaults to true, except " +
        "in a cluster that was created before brokers could relay.",
    );
}

/** Which certificates open the peer port. */
export const peerCertificateSettings = {
  "listeners.peer.tls.client.auth": z
    .enum(["none", "required"])
    .default("required")
    .describe("Whether other brokers must present a certificate when TLS is enabled."),
  "listeners.peer.tls.broker.names": z
    .preprocess(
      (value) => (Array.isArray(value) ? value.join() : value),
      z.string().regex(/[^\s,]/),
    )
    .optional()
    .describe(
      "The common names or DNS names allowed in brokers' certificates, separated by commas. " +
        "Set this if the same CA also signs other certificates. By default any name is " +
        "allowed.",
    ),
};

const optionalPort = () => port().optional();
const optionalText = () => nonEmptyText().optional();
const loopback = () => nonEmptyText().default("127.0.0.1");

type OptionalText = ReturnType<typeof optionalText>;

/** The settings of a listener that is closed unless its port is set. */
type OptionalListenerSettings<Name extends string> = {
  readonly [Key in `listeners.${Name}.${"port" | "advertised.port" | "advertised.base.port"}`]: ReturnType<
    typeof optionalPort
  >;
} & { readonly [Key in `listeners.${Name}.host`]: ReturnType<typeof loopback> } & {
  readonly [Key in
    | `listeners.${Name}.advertised.host`
    | `listeners.${Name}.tls.${"cert" | "key" | "ca"}.file`]: OptionalText;
} & { readonly [Key in `listeners.${Name}.tls.client.auth`]: ReturnType<typeof clientAuth> };

/**
 * The schemas of `listeners.<name>.*`, for a listener that is closed unless its port is set.
 * `meaning` has the words for the reference: the descriptions of the port and of the bound host,
 * and a name for the clients, such as "Kafka's clients".
 */
export function optionalListener<Name extends string>(
  name: Name,
  meaning: { readonly port: string; readonly bind: string; readonly clients: string },
): OptionalListenerSettings<Name> {
  const { clients } = meaning;
  const settings = {
    port: optionalPort().describe(meaning.port),
    host: loopback().describe(meaning.bind),
    "advertised.host": optionalText().describe(
      `The host that ${clients} are told to connect to. {id} is replaced by node.id. ` +
        "Defaults to the listener's host.",
    ),
    "advertised.port": advertisedPort().describe(
      `The port that ${clients} are told to connect to. Defaults to the listener's port.`,
    ),
    "advertised.base.port": optionalPort().describe(
      "An alternative to advertised.port: the advertised port is this number plus node.id.",
    ),
    "tls.cert.file": optionalText().describe(
      "The certificate chain, as a PEM file. Setting it enables TLS.",
    ),
    "tls.key.file": optionalText().describe("The certificate's private key, as a PEM file."),
    "tls.ca.file": optionalText().describe(
      "The CA certificates that verify client certificates, as a PEM file.",
    ),
    "tls.client.auth": clientAuth(),
  };
  const named = Object.entries(settings).map(([key, type]) => [`listeners.${name}.${key}`, type]);
  // The names are those of the type, which `Object.fromEntries` loses.
  return Object.fromEntries(named) as OptionalListenerSettings<Name>;
}
