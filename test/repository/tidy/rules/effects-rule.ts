import {
  codeLines,
  importsOf,
  productionFiles,
  type SourceTree,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

/** An effect and the only places that may cause it. */
interface Effect {
  readonly what: string;
  readonly pattern: RegExp;
  readonly in: "import" | "code";
  /** Beginnings of paths. */
  readonly allowed: readonly string[];
  readonly instead: string;
}

const BROWSER_TIME = "packages/tools/console/src/browser/browser-time.ts";
const WEB_TIME = "packages/client/src/http/web-time.ts";

const EFFECTS: readonly Effect[] = [
  {
    what: "the machine's timers",
    pattern: /\b(?:setTimeout|setInterval|setImmediate)\s*\(/,
    in: "code",
    allowed: ["packages/formats/base/src/node/machine-timers.ts", BROWSER_TIME, WEB_TIME],
    instead: "take the Timers port",
  },
  {
    what: "the machine's clock",
    pattern: /\bDate\.now\s*\(|\bnew Date\(\)|\bperformance\.now\s*\(|\bprocess\.hrtime/,
    in: "code",
    allowed: ["packages/formats/base/src/node/machine-clock.ts", BROWSER_TIME, WEB_TIME],
    instead: "take the Clock port",
  },
  {
    what: "unseeded randomness",
    pattern: /\bMath\.random\b|\brandomUUID\b/,
    in: "code",
    allowed: [],
    instead: "take the Random port",
  },
  {
    what: "the file system",
    pattern: /^(?:node:)?fs(?:\/promises)?$/,
    in: "import",
    allowed: [
      "packages/log/log-store/src/io/files/node-file-system",
      "packages/log/level-store/",
      "packages/log/object-store/src/directory/",
      "packages/log/object-store/src/s3/",
      "packages/broker/src/config/",
      "packages/broker/src/node/",
      "packages/formats/protocol/src/",
      "packages/tools/cluster-file/src/io/load-file.ts",
      "packages/cli/",
    ],
    instead: "take the FileSystem port",
  },
  {
    what: "sockets",
    pattern: /^node:(?:net|tls|http|http2|https|dgram)$/,
    in: "import",
    allowed: [
      "packages/log/raft-host/src/node/",
      "packages/log/object-store/src/s3/",
      "packages/broker/src/node/",
      "packages/formats/schemas/src/node/",
      "packages/formats/schemas/src/testing/",
      "packages/server/gateways/",
      "packages/client/src/grpc/",
      "packages/formats/protocol/src/reused-reads.ts",
      "packages/formats/protocol/src/read-trial.ts",
      "packages/tools/http-api/src/io/",
      "packages/tools/kafka-import/src/kafka/",
      "packages/cli/",
    ],
    instead: "take the PeerLink port or a client",
  },
  {
    what: "gRPC",
    pattern: /^@grpc\/|^grpc-health-check$/,
    in: "import",
    allowed: [
      "packages/formats/protocol/src/",
      "packages/client/src/grpc/",
      "packages/server/gateways/src/grpc/",
    ],
    instead: "take a service port",
  },
  {
    what: "child processes",
    pattern: /^node:(?:child_process|cluster)$/,
    in: "import",
    allowed: ["packages/cli/"],
    instead: "let the command line start processes",
  },
  {
    what: "threads",
    pattern: /^node:worker_threads$/,
    in: "import",
    allowed: ["packages/broker/src/node/"],
    instead: "take the BatchRecoder port",
  },
  {
    what: "markup from text",
    pattern: /\b(?:dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML)\b/,
    in: "code",
    allowed: [],
    instead: "render text nodes",
  },
  {
    what: "the console",
    pattern: /\bconsole\.\w+/,
    in: "code",
    allowed: [
      // Prints a program for the reader to paste; the program prints.
      "packages/cli/src/tour/closing.ts",
      // The fetch client has no logger, and functions send the console to their platform's log.
      "packages/client/src/http/open-reader.ts",
    ],
    instead: "log through the Logger port; the command line prints through its output/ folder",
  },
];

/** Each effect is caused only in the places that are allowed to. */
export function checkEffects(tree: SourceTree): readonly Violation[] {
  return productionFiles(tree).flatMap((file) => {
    const effects = EFFECTS.filter(
      (effect) => !effect.allowed.some((allowed) => file.path.startsWith(allowed)),
    );
    const inCode = codeLines(file).flatMap((text, index) =>
      effects
        .filter((effect) => effect.in === "code" && effect.pattern.test(text))
        .map((effect) => ({ path: file.path, line: index + 1, problem: describe(effect) })),
    );
    const inImports = importsOf(file).flatMap(({ specifier, line }) =>
      effects
        .filter((effect) => effect.in === "import" && effect.pattern.test(specifier))
        .map((effect) => ({ path: file.path, line, problem: describe(effect) })),
    );
    return [...inCode, ...inImports];
  });
}

function describe(effect: Effect): string {
  return `${effect.what} may not be used here: ${effect.instead}`;
}
