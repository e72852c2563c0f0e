// Times as the settings and the options of .proto files write them.

const units: [RegExp, number][] = [
  [/^(ms|msec|millis|milliseconds?)$/, 1], [/^(s|secs?|seconds?)$/, 1000],
  [/^(m|mins?|minutes?)$/, 60_000], [/^(h|hrs?|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000], [/^(w|weeks?)$/, 604_800_000],
];

/** Reads "90s", "1.5 h" or "1h30m". Returns nothing if the text is no time. */
export function parseDurationMs(text: string): number | undefined {
  const terms = [...text.toLowerCase().matchAll(/\s*(\d+(?:\.\d+)?)\s*([a-z]+)\s*/gy)];
  if (terms.length === 0 || terms.map((x) => x[0]).join("").length < text.length) return undefined;
  const total = Math.round(terms.reduce((sum, [, count, unit]) =>
    sum + Number(count) * (units.find(([names]) => names.test(unit))?.[1] ?? NaN), 0));
  return Number.isSafeInteger(total) ? total : undefined;
}
