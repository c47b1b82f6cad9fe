import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe } from "vitest";
import { startGuardedBroker } from "../../../kit/access-matrix/guarded-broker.ts";
import { canMakeCertificates, makeCertificates } from "../../../kit/clusters/certificates.ts";
import { testMatrix } from "../../../kit/access-matrix/matrix.ts";

const name = "through one entry to three brokers, with TLS";

describe.runIf(canMakeCertificates(`the access matrix ${name}`))(name, () => {
  let certificates: string;
  afterAll(() => rmSync(certificates, { recursive: true }));
  testMatrix(() => {
    certificates = mkdtempSync(join(tmpdir(), "stratalog-matrix-"));
    makeCertificates(certificates);
    return startGuardedBroker({ certificates });
  }, "gRPC");
});
