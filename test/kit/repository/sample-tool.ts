/**
 * A tool that does nothing, for the test of the tools' options. It loads no package, so it starts fast.
 * It takes `[--rounds N]`.
 */
import { toolOptions } from "../../../scripts/tool-options.ts";

toolOptions({ rounds: 1 });
