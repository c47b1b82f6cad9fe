// Vitest runs this file before each test file, so it must import nothing large.
import { rewindTestRandom, testSeed } from "@stratalog/base/testing";
import * as fc from "fast-check";

fc.configureGlobal({ seed: testSeed() });
rewindTestRandom();
