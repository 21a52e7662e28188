/** The text form of metrics that Prometheus reads (exposition format 0.0.4). */

export type Sample = readonly [labels: Readonly<Record<string, string>>, value: number];

/** One metric: its name with its unit at the end, and what it means. */
export interface Metric<Facts> {
  readonly name: string;
  readonly type: "gauge" | "counter";
  readonly help: string;
  /** Returns no samples when the value is unknown. */
  readonly read: (facts: Facts) => readonly Sample[];
}

/** The text for Prometheus; a metric without a value is left out. */
export function renderMetrics<Facts>(metrics: readonly Metric<Facts>[], facts: Facts): string {
  const lines = metrics.flatMap(({ name, type, help, read }) => {
    const samples = read(facts).map(([labels, value]) => `${name}${renderLabels(labels)} ${value}`);
    if (samples.length === 0) return [];
    return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...samples];
  });
  return `${lines.join("\n")}\n`;
}

function renderLabels(labels: Sample[0]): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escapeLabel(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}
