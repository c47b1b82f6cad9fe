// Confluent's serializers register no reference for the files in google/type and confluent. The
// npm packages that have these files are far too large for the console, so their types are listed here.

/** Numbers the members of a type consecutively, and joins them into its body. */
const body = (members: string, first: number): string =>
  members
    .split(",")
    .map((member, index) => `${member} = ${first + index};`)
    .join("");
const message = (name: string, fields: string, rest = ""): string =>
  `message ${name} { ${body(fields, 1)} ${rest} }`;
const enumeration = (name: string, symbols: string): string =>
  `enum ${name} { ${body(symbols, 0)} }`;

/** Declarations in proto3, by package. */
export const COMMON_TYPES: Readonly<Record<string, string>> = {
  stratalog: message("Any", "string type_url, bytes value"),
  confluent: [
    "message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }",
    message("Rule", "string name, string doc, string expr, string sql"),
  ].join(""),
  "confluent.type": [
    message("Decimal", "bytes value, uint32 precision, int32 scale"),
    message("Variant", "bytes metadata, bytes value"),
  ].join(""),
  "google.type": [
    message("Color", "float red, float green, float blue, google.protobuf.FloatValue alpha"),
    message("Date", "int32 year, int32 month, int32 day"),
    message(
      "DateTime",
      "int32 year, int32 month, int32 day, int32 hours, int32 minutes, int32 seconds, int32 nanos",
      "oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }",
    ),
    message("Decimal", "string value"),
    message("Expr", "string expression, string title, string description, string location"),
    message("Fraction", "int64 numerator, int64 denominator"),
    message("Interval", "google.protobuf.Timestamp start_time, google.protobuf.Timestamp end_time"),
    message("LatLng", "double latitude, double longitude"),
    message("LocalizedText", "string text, string language_code"),
    message("Money", "string currency_code, int64 units, int32 nanos"),
    `message PhoneNumber {
      oneof kind { string e164_number = 1; ShortCode short_code = 2; }
      string extension = 3;
      ${message("ShortCode", "string region_code, string number")}
    }`,
    message(
      "PostalAddress",
      `int32 revision, string region_code, string language_code, string postal_code,
      string sorting_code, string administrative_area, string locality, string sublocality,
      repeated string address_lines, repeated string recipients, string organization`,
    ),
    message("Quaternion", "double x, double y, double z, double w"),
    message("TimeOfDay", "int32 hours, int32 minutes, int32 seconds, int32 nanos"),
    message("TimeZone", "string id, string version"),
    enumeration(
      "CalendarPeriod",
      "CALENDAR_PERIOD_UNSPECIFIED, DAY, WEEK, FORTNIGHT, MONTH, QUARTER, HALF, YEAR",
    ),
    enumeration(
      "DayOfWeek",
      "DAY_OF_WEEK_UNSPECIFIED, MONDAY, TUESDAY, WEDNESDAY, THURSDAY, FRIDAY, SATURDAY, SUNDAY",
    ),
    enumeration(
      "Month",
      `MONTH_UNSPECIFIED, JANUARY, FEBRUARY, MARCH, APRIL, MAY, JUNE, JULY, AUGUST, SEPTEMBER,
      OCTOBER, NOVEMBER, DECEMBER`,
    ),
  ].join(""),
};
