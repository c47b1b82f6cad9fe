// Only a few standard options affect the bytes or the JSON. Options are therefore kept as text,
// and no custom option, whatever its syntax, can make a schema unusable.
import { create } from "@bufbuild/protobuf";
import { type FeatureSet, FeatureSetSchema } from "@bufbuild/protobuf/wkt";
import type { ProtoTokens } from "./proto-tokens.ts";

/** The values of a declaration's options, by names such as `features.enum_type`. */
export type ProtoOptions = Map<string, string>;

/** Reads `name = value` into `options`. */
export function readOption(tokens: ProtoTokens, options: ProtoOptions): void {
  const name = tokens.until("=", ";");
  tokens.expect("=");
  if (name === "features" && tokens.accept("{")) readFeatures(tokens, options);
  else options.set(name, tokens.isAtString ? tokens.string() : tokens.until(";", ",", "]"));
}

/** Reads the options in square brackets after a field or an enum value, if there are any. */
export function readOptionList(tokens: ProtoTokens): ProtoOptions {
  const options: ProtoOptions = new Map();
  if (!tokens.accept("[")) return options;
  do readOption(tokens, options);
  while (tokens.accept(","));
  tokens.expect("]");
  return options;
}

/** The features of an edition that these options override. */
export function featuresOf(options: ProtoOptions): FeatureSet {
  const features = create(FeatureSetSchema);
  for (const field of FeatureSetSchema.fields) {
    const symbol = options.get(`features.${field.name}`);
    const value = field.enum?.values.find(({ name }) => name === symbol);
    if (value !== undefined) Object.assign(features, { [field.localName]: value.number });
  }
  return features;
}

/** Reads the rest of `features = { enum_type: OPEN }`, and skips the features of single languages. */
function readFeatures(tokens: ProtoTokens, options: ProtoOptions): void {
  const ends = ["}", ...FeatureSetSchema.fields.map(({ name }) => name)];
  for (tokens.until(...ends); !tokens.accept("}"); tokens.until(...ends)) {
    const name = tokens.name();
    tokens.expect(":");
    options.set(`features.${name}`, tokens.name());
  }
}
