import { z } from "zod";
import { nonEmptyText, whole } from "./setting-types.ts";

export const port = () => whole(0, 65_535);

/** A port that others connect to, so never 0. */
export const advertisedPort = () => whole(1, 65_535).optional();

/** The oldest TLS of a port for Kafka's clients, many of which are set to 1.2. */
export function minTlsVersion() {
  return z
    .enum(["TLSv1.2", "TLSv1.3"])
    .default("TLSv1.2")
    .describe("With TLS: the oldest version that clients may use. Other ports need TLSv1.3.");
}

/** Whether clients of the listener may, or must, show a certificate. */
export function clientAuth() {
  return z
    .enum(["none", "optional", "required"])
    .default("none")
    .describe("With TLS: whether clients may, or must, show a certificate. It names their user.");
}

/** Which certificates open the peer port. */
export const peerCertificateSettings = {
  "listeners.peer.tls.client.auth": z
    .enum(["none", "required"])
    .default("required")
    .describe("With TLS: whether other brokers must show a certificate."),
  "listeners.peer.tls.broker.names": z
    .preprocess(
      (value) => (Array.isArray(value) ? value.join() : value),
      z.string().regex(/[^\s,]/),
    )
    .optional()
    .describe(
      "Common names or DNS names of the brokers' certificates, with commas between them. Set it " +
        "when their authority signs for others too. Unset: any name.",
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
      `Host that ${clients} connect to; {id} stands for node.id. Unset: the bound host.`,
    ),
    "advertised.port": advertisedPort().describe(
      `Port that ${clients} connect to. Unset: the bound port.`,
    ),
    "advertised.base.port": optionalPort().describe(
      "In place of advertised.port: that port is this plus node.id.",
    ),
    "tls.cert.file": optionalText().describe("Certificate chain, PEM; enables TLS."),
    "tls.key.file": optionalText().describe("Private key of the certificate, PEM."),
    "tls.ca.file": optionalText().describe("Authorities that sign clients' certificates, PEM."),
    "tls.client.auth": clientAuth(),
  };
  const named = Object.entries(settings).map(([key, type]) => [`listeners.${name}.${key}`, type]);
  // The names are those of the type, which `Object.fromEntries` loses.
  return Object.fromEntries(named) as OptionalListenerSettings<Name>;
}
