// Charts over time. All charts of a page have the same time axis and one cursor, and show
// when nodes died.
import { computed, signal } from "@preact/signals";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { get, question, type Flags } from "./api";
import { clock, list } from "./format";
import { theme } from "./look";
import { link, now } from "./live";
import type { JournalEvent, Series } from "./types";

/** Width of the numbers to the left of a chart, in px. */
export const gutter = 56;

export const ranges = [
  { name: "15 min", flags: { minutes: "15" }, seconds: 900 },
  { name: "1 h", flags: { minutes: "60" }, seconds: 3600 },
  { name: "6 h", flags: { minutes: "360" }, seconds: 21_600 },
  { name: "24 h", flags: { minutes: "1440" }, seconds: 86_400 },
  { name: "30 days", flags: { hours: "720" }, seconds: 2_592_000 },
] as const;
export const range = signal<(typeof ranges)[number]>(ranges[0]);

/** The end of the time axis, in seconds. It moves once in 10 s. */
const end = computed(() => Math.ceil(now.value / 10_000) * 10);

/** The first and the last second of a time axis. */
export type Axis = [number, number];

/** That of the charts of minutes and hours. */
export const rangeAxis = (): Axis => [end.value - range.value.seconds, end.value];

/** Whether the overview shows seconds, and not `range`. */
export const isLive = signal(true);

export const Ranges = ({ withLive }: { withLive?: boolean }) => (
  <div class="choice" role="group" aria-label="Time range">
    {withLive && (
      <button type="button" aria-pressed={isLive.value} onClick={() => (isLive.value = true)}>
        Live
      </button>
    )}
    {ranges.map(x => (
      <button
        type="button"
        key={x.name}
        aria-pressed={range.value === x && !(withLive && isLive.value)}
        onClick={() => {
          range.value = x;
          if (withLive) isLive.value = false;
        }}
      >
        {x.name}
      </button>
    ))}
  </div>
);

// Finished minutes appear some 10 s after their end.
const settled = 12_000;
const retryInterval = 5_000;

export interface Answer<T> {
  value?: T;
  failure?: string;
}

/** Asks again whenever another minute is complete, and when `trigger` changes. */
export function useEachMinute<T>(
  name: string,
  args: string[],
  flags: Flags = {},
  trigger = "",
): Answer<T> {
  const what = question({ name, args, flags });
  const minute = useMemo(
    () => computed(() => Math.floor((now.value - settled) / 60_000)),
    [],
  );
  const [answer, setAnswer] = useState<Answer<T> & { of?: string }>({});
  const live = link.value === "live";
  useEffect(() => {
    let wanted = live;
    const ask = () =>
      wanted &&
      get<T>(name, args, flags).then(
        value => wanted && setAnswer({ value, of: what }),
        why => {
          if (wanted)
            setAnswer(old => ({
              value: old.of === what ? old.value : undefined,
              failure: why.message,
              of: what,
            }));
          setTimeout(ask, retryInterval);
        },
      );
    void ask();
    return () => {
      wanted = false;
    };
  }, [what, trigger, minute.value, live]);
  return answer.of === what ? answer : {};
}

export const useSeries = (names: string[], flags: Flags = {}) =>
  useEachMinute<Series>("series", names, { ...range.value.flags, ...flags });

export interface Line {
  name: string;
  values: (number | null)[];
  look?: "plain" | "filled" | "faint" | "bad";
}

interface Props {
  title: string;
  unit: string;
  times: number[];
  lines: Line[];
  print(x: number | null | undefined): string;
  events?: JournalEvent[];
  incomplete?: number[];
  height?: number;
  /** Bytes have round numbers of their own. */
  binary?: boolean;
  /** The axis reaches at least this value, so that small numbers look small. */
  least?: number;
  /** Of a chart of seconds. */
  axis?: Axis;
}

// Steps of the numbers at an axis, so that one decimal is enough.
const powersOfTwo = Array.from({ length: 50 }, (_, i) => 2 ** i);
const decimal = Array.from({ length: 40 }, (_, i) =>
  Number(`${[1, 2, 5][i % 3]}e${Math.floor(i / 3) - 4}`),
);

const cursor = uPlot.sync("time");

const colour = (name: string) =>
  getComputedStyle(document.documentElement)
    .getPropertyValue("--" + name)
    .trim();

export function Chart({
  title,
  unit,
  times,
  lines,
  print,
  events,
  incomplete,
  height = 92,
  binary,
  least = 0,
  axis,
}: Props) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [at, setAt] = useState<number | null>(null);
  const floor = useRef(least);
  floor.current = least;
  const marks = useRef({ events, incomplete, axis });
  marks.current = { events, incomplete, axis };
  // A value belongs to a whole second, minute or hour, so it is drawn in the middle of it.
  const step = axis ? 1 : (times[1] ?? 60) - (times[0] ?? 0);
  const middles = times.map(x => x + step / 2);
  // Beside other lines, a red one at zero would look like trouble.
  const drawn = ({ values, look }: Line) =>
    look === "bad" && lines.length > 1
      ? values.map((x, i) => (x || values[i - 1] || values[i + 1] ? x : null))
      : values;
  const data: uPlot.AlignedData = [middles, ...lines.map(drawn)];
  const empty = lines.every(line => line.values.every(x => x == null));
  const shape = lines.map(x => x.name + x.look).join() + theme.value + title + empty;

  useEffect(() => {
    const options: uPlot.Options = {
      width: place.current!.clientWidth,
      height,
      legend: { show: false },
      padding: [axis ? 13 : 6, 0, 7, 0],
      cursor: {
        y: false,
        sync: { key: cursor.key },
        points: { size: 5 },
        drag: { x: false, y: false },
      },
      scales: {
        x: { range: () => marks.current.axis ?? rangeAxis() },
        y: {
          range: (_, __, most) => [0, Math.max(most || 0, floor.current, 1e-4) * 1.1],
        },
      },
      axes: [
        { show: false },
        {
          size: gutter,
          gap: 6,
          font: "11px " + getComputedStyle(document.body).fontFamily,
          stroke: colour("soft"),
          grid: { stroke: colour("line"), width: 1 },
          ticks: { show: false },
          space: 20,
          incrs: binary ? powersOfTwo : decimal,
          values: (_, all) =>
            all.map(x => (empty ? "" : print(x).replace(/\.0(?=\D|$)/, ""))),
        },
      ],
      series: [{}, ...lines.map(x => seriesOf(x, !!axis))],
      hooks: {
        drawClear: [x => drawMarks(x, marks.current)],
        setCursor: [x => setAt(x.cursor.idx ?? null)],
      },
    };
    const made = (plot.current = new uPlot(options, data, place.current!));
    const size = new ResizeObserver(() =>
      made.setSize({ width: place.current!.clientWidth, height }),
    );
    size.observe(place.current!);
    return () => {
      size.disconnect();
      made.destroy();
    };
  }, [shape, height]);
  useEffect(
    () => plot.current?.setData(data),
    [times, lines, events, end.value, range.value],
  );

  const index = at ?? times.length - 1;
  return (
    <figure class="chart">
      <figcaption>
        <b>{title}</b> <span class="soft">{unit}</span>
        {lines.length <= 4 &&
          lines.map(x => (
            <span key={x.name} class={"key " + (x.look ?? "plain")}>
              {x.name} <b>{print(x.values[index])}</b>
            </span>
          ))}
        {lines.length > 4 && <span class="key">{largest(lines, index, print)}</span>}
        {at != null && <span class="soft when">{clock(times[at]! * 1000)}</span>}
      </figcaption>
      <div
        ref={place}
        role="img"
        aria-label={
          `${title}: ` +
          lines.map(x => `${x.name} ${print(x.values[index])}`).join(", ") +
          `; highest ${print(Math.max(0, ...lines[0]!.values.map(x => x ?? 0)))}`
        }
      />
    </figure>
  );
}

const largest = (lines: Line[], index: number, print: Props["print"]) =>
  list(
    lines
      .filter(x => x.values[index] != null)
      .sort((a, b) => b.values[index]! - a.values[index]!)
      .slice(0, 3)
      .map(x => `${x.name} ${print(x.values[index])}`),
  );

function seriesOf({ look = "plain" }: Line, isDense: boolean): uPlot.Series {
  const stroke = colour(look === "faint" || look === "bad" ? look : "ink");
  return {
    stroke,
    width: look === "faint" ? 1 : 1.5,
    spanGaps: false,
    points: {
      size: 4,
      fill: stroke,
      stroke,
      // Among hundreds, only those that no line would show.
      ...(isDense && { show: false, filter: lonePoints }),
    },
    fill: look === "bad" || look === "filled" ? stroke + "22" : undefined,
  };
}

const lonePoints = ({ data }: uPlot, series: number) => {
  const all = data[series] as Line["values"];
  return all.flatMap((x, i) => (x != null && (all[i - 1] ?? all[i + 1]) == null ? [i] : []));
};

const changes: Record<string, string> = { dead: "died", left: "left", started: "started" };

/**
 * Grey: minutes that lack a part. Red and dashed: a node died. Charts of seconds also show when
 * nodes left and started, and name them.
 */
function drawMarks(
  plot: uPlot,
  { events = [], incomplete, axis }: Pick<Props, "events" | "incomplete" | "axis">,
) {
  const {
    ctx,
    bbox: { left, top, width, height },
  } = plot;
  const x = (time: number) => Math.round(plot.valToPos(time, "x", true));
  const pixel = devicePixelRatio;
  ctx.save();
  ctx.beginPath();
  ctx.rect(left, 0, width, top + height);
  ctx.clip();
  ctx.fillStyle = colour("missing");
  for (const time of incomplete ?? [])
    ctx.fillRect(x(time), top, Math.max(2, x(time + 60) - x(time)), height);
  ctx.setLineDash([3 * pixel, 3 * pixel]);
  ctx.font = `600 ${11 * pixel}px ${getComputedStyle(document.body).fontFamily}`;
  ctx.textAlign = "left";
  ctx.textBaseline = "top";
  let free = left + width; // Names do not overlap, and the newest has room.
  events.toReversed().forEach(({ kind, node, time }, i, all) => {
    const died = kind === "dead";
    if (!died && !(axis && changes[kind])) return;
    // A node counts as dead some seconds after it has stopped to answer.
    const silent = all.find(
      (y, k) => died && k > i && y.node === node && /suspect|alive|started/.test(y.kind),
    );
    const at = x(Date.parse(silent?.kind === "suspect" ? silent.time : time) / 1000) + 0.5;
    ctx.strokeStyle = ctx.fillStyle = colour(died ? "bad" : "soft");
    ctx.beginPath();
    ctx.moveTo(at, top);
    ctx.lineTo(at, top + height);
    ctx.stroke();
    if (!axis || at < left || at > free) return;
    const text = `${node || "nodes"} ${changes[kind]}`;
    const room = ctx.measureText(text).width;
    const begin = Math.max(left, Math.min(at - room / 2, free - room));
    if (begin + room > free + 1) return;
    ctx.fillText(text, begin, 0);
    free = begin - 8 * pixel;
  });
  ctx.restore();
}
