// `strata` without a build, for a copy of the sources in which a bug is planted.
import { main } from "../../packages/cli/src/main.ts";

process.exit(await main(process.argv.slice(2)));
