import { Document, isMap, isScalar, isSeq, Scalar, visit } from "yaml";

/** Characters that editors and terminals hide or change. Only double quotes can escape them. */
const HIDDEN = /[^\P{C}\n]|[^\P{Z} ]|\uFFFD/gu;
/** The maps under these keys, and the items of these lists, are short enough for one line each. */
const ONE_LINE = new Set<unknown>(["grants", "quotas", "rate", "deduplication"]);

/** A cluster file's content as YAML that any parser reads as the same values, also those of YAML 1.1. */
export function writeYaml(content: object, comment: string): string {
  const document = new Document(content, { compat: "yaml-1.1", aliasDuplicateObjects: false });
  document.commentBefore = comment.replaceAll(/^/gm, " ");
  visit(document, {
    Scalar(_, node) {
      if (typeof node.value === "string" && /\n|^<<$/.test(node.value.replace(HIDDEN, "\n"))) {
        node.type = Scalar.QUOTE_DOUBLE;
      }
    },
    Pair(_, { key, value }) {
      if (!isScalar(key) || !ONE_LINE.has(key.value)) return;
      for (const each of isSeq(value) ? value.items : [value]) if (isMap(each)) each.flow = true;
    },
  });
  const text = document.toString({ lineWidth: 0, doubleQuotedAsJSON: true });
  return text.replace(HIDDEN, escaped).trimEnd();
}

function escaped(character: string): string {
  const digits = (character.codePointAt(0) ?? 0).toString(16);
  return digits.length > 4 ? `\\U${digits.padStart(8, "0")}` : `\\u${digits.padStart(4, "0")}`;
}
