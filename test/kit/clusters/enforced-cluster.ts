import { CodedError, silentLogger } from "@stratalog/base";
import type {
  AccessAdmin,
  ClientAuth,
  ConnectOptions,
  UserGrant,
  Stratalog,
} from "@stratalog/client";
import { startTestCluster, type TestCluster, type TestClusterOptions } from "@stratalog/testing";
import { onTestFinished } from "vitest";

/** The password of every user. */
export const PASSWORD = "correct hörse, battery";

/** A cluster in mode enforce, on real sockets, with a client of its administrator `adm`. */
export interface EnforcedCluster {
  readonly cluster: TestCluster;
  readonly root: Stratalog;
  readonly access: AccessAdmin;
  /** A client that is closed after the running test. */
  connect(auth?: ClientAuth, options?: Partial<ConnectOptions>): Stratalog;
  /** Creates a user and a topic of that name, and logs in. Rights are as in {@link grants}. */
  user(name: string, ...rights: readonly string[]): Promise<Stratalog>;
  stop(): Promise<void>;
}

/** Starts such a cluster. `shared` are options of all its clients. */
export async function startEnforced(
  options: TestClusterOptions = {},
  shared: Partial<ConnectOptions> = {},
): Promise<EnforcedCluster> {
  const cluster = await startTestCluster(options);
  await using first = cluster.connect(shared);
  await first.access().init({ name: "adm", password: PASSWORD });
  const root = cluster.connect({ ...shared, auth: { user: "adm", password: PASSWORD } });
  const access = root.access();
  await access.setMode("enforce");
  const connect: EnforcedCluster["connect"] = (auth, own) => {
    const client = cluster.connect({
      logger: silentLogger,
      ...shared,
      ...own,
      ...(auth && { auth }),
    });
    onTestFinished(() => client.close({ timeoutMs: 200 }).catch(() => {}));
    return client;
  };
  return {
    cluster,
    root,
    access,
    connect,
    user: async (name, ...rights) => {
      await root.admin().createTopic({ name, partitions: 1 });
      await access.createUser({ name, password: PASSWORD, grants: grants(...rights) });
      return connect({ user: name, password: PASSWORD });
    },
    stop: async () => {
      await root.close();
      await cluster.stop();
    },
  };
}

/** Grants from texts such as "read topic orders". */
export function grants(...texts: readonly string[]): readonly UserGrant[] {
  return texts.map((text) => {
    const [right, resource, pattern = ""] = text.split(" ");
    return { right, resource, pattern } as UserGrant;
  });
}

/** The error code that some work ends with, or "OK". */
export function codeOf(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => "OK",
    (error: unknown) => CodedError.from(error).code,
  );
}

/** Reads to the end. */
export async function readAll<T>(source: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of source) all.push(item);
  return all;
}
