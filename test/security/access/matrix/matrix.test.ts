import { describe } from "vitest";
import { startGuardedBroker } from "../../../kit/access-matrix/guarded-broker.ts";
import { testMatrix } from "../../../kit/access-matrix/matrix.ts";

describe("at every listener", () => testMatrix(() => startGuardedBroker()));
