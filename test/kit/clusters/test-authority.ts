import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const DAY_MS = 86_400_000;

/** A certificate and its key, as PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

interface CertificateOptions {
  readonly name?: string;
  /** Default: the certificate signs itself. */
  readonly by?: Issued;
  /** Default: a new one. */
  readonly key?: string;
  /** Start and end, in days from now. */
  readonly days?: readonly [from: number, to: number];
  readonly hosts?: string;
  readonly purposes?: string;
}

const CONFIG = `[ca]
default_ca=own
[own]
database=index
serial=serial
new_certs_dir=.
default_md=sha256
policy=any
[any]
commonName=supplied
`;

/** Makes a CA's certificate with exact dates. It needs openssl. */
export function issueAuthority(options: CertificateOptions = {}): Issued {
  return sign({ name: "authority", days: [-500, 3_000], ...options }, "basicConstraints=CA:TRUE");
}

/** Makes a broker's or a client's certificate with exact dates. It needs openssl. */
export function issue(options: CertificateOptions): Issued {
  const { hosts = "IP:127.0.0.1", purposes = "serverAuth,clientAuth" } = options;
  return sign(options, `subjectAltName=${hosts}\nextendedKeyUsage=${purposes}`);
}

function sign(
  { name = "broker", by, key, days = [-1, 364] }: CertificateOptions,
  extensions: string,
): Issued {
  using folder = mkdtempDisposableSync(join(tmpdir(), "stratalog-authority-"));
  const cwd = folder.path;
  const openssl = (line: string) =>
    execFileSync("openssl", line.split(" "), { cwd, stdio: "pipe" });
  const [from, to] = days.map((each) =>
    new Date(Date.now() + each * DAY_MS).toISOString().replaceAll(/\D/g, "").slice(2, 14),
  );
  const files = { cnf: CONFIG, index: "", ext: extensions, key, by: by && by.cert + by.key };
  for (const [file, text = ""] of Object.entries(files)) writeFileSync(join(cwd, file), text);
  const fresh = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key";
  openssl(`req -new ${key === undefined ? fresh : "-key key"} -subj /CN=${name} -out csr`);
  const signer = by === undefined ? "-selfsign -keyfile key" : "-cert by -keyfile by";
  const rest = `-in csr -extfile ext -startdate ${from}Z -enddate ${to}Z -out cert`;
  openssl(`ca -batch -notext -create_serial -config cnf ${signer} ${rest}`);
  const read = (file: string): string => readFileSync(join(cwd, file), "utf8");
  return { cert: read("cert"), key: read("key") };
}
