// A line chart of the last hour. Pointing at it, or the arrow keys, show single samples.

import { h } from "../lib/dom.js";
import { clock } from "../lib/format.js";
import { withState } from "./state.js";

/** @import { History, TrafficSample } from "../api/types.js" */

/**
 * @typedef {object} Chart
 * @property {string} title
 * @property {{ label: string, field: keyof TrafficSample, color: string }[]} series
 * @property {(value: number) => string} format
 * @property {number} [base] the factor between units: 1024 for bytes
 */

const WIDTH = 1000;
const HEIGHT = 100;
/** A young cluster's chart grows through these spans, in minutes. */
const SPANS = [2, 10, 30, 60];

/**
 * The next round number that is not below the value.
 * @param {number} value
 * @param {number} base
 */
function roundUp(value, base) {
  if (value <= 0) return 1;
  const unit = base ** Math.max(0, Math.floor(Math.log(value) / Math.log(base)));
  const power = unit * 10 ** Math.floor(Math.log10(value / unit));
  return power * ([1, 2, 3, 4, 6, 8].find((factor) => factor * power >= value) ?? 10);
}

/**
 * Splits the samples where some are missing, so that no line is drawn across a gap.
 * @param {History} history
 */
function runsOf({ samples, step_s: step }) {
  /** @type {TrafficSample[][]} */
  const runs = [];
  samples.forEach((sample, index) => {
    if (index === 0 || sample.time - samples[index - 1].time > 1.5 * step) runs.push([]);
    runs[runs.length - 1].push(sample);
  });
  return runs;
}

/**
 * @param {Chart} chart
 * @param {History} history with at least one sample
 */
export function lineChart({ title, series, format, base = 1000 }, history) {
  const { samples } = history;
  const newest = samples[samples.length - 1];
  const minutes = SPANS.find((span) => span * 60 >= newest.time - samples[0].time) ?? 60;
  const peak = Math.max(...series.flatMap(({ field }) => samples.map((sample) => sample[field])));
  const top = roundUp(peak, base);
  /** @param {TrafficSample} sample */
  const x = (sample) => WIDTH * (1 - (newest.time - sample.time) / (minutes * 60));

  // A second line that is always zero would only cover the first one.
  const drawn = series.filter(({ field }, index) => index === 0 || samples.some((it) => it[field]));
  const lines = drawn.map(({ field, color }) => h("g", { class: color },
    runsOf(history).map((run) => {
      const points = run.map((sample) => `${x(sample)},${HEIGHT * (1 - sample[field] / top)}`);
      const floor = `V${HEIGHT}H${x(run[0])}z`;
      return [
        h("path.area", { d: `M${points.join("L")}${floor}` }),
        h("path.line", { d: `M${points.join("L")}h0` }),
      ];
    })));

  return withState({ time: 0 }, ({ time }, update) => {
    const chosen = samples.find((sample) => sample.time === time);
    const shown = chosen ?? newest;
    const reset = () => update({ time: 0 });
    /** @param {PointerEvent & { currentTarget: Element }} event */
    const onPointerMove = ({ clientX, currentTarget }) => {
      const { left, width } = currentTarget.getBoundingClientRect();
      const at = WIDTH * (clientX - left) / width;
      const nearest = samples.reduce((a, b) => (Math.abs(x(a) - at) < Math.abs(x(b) - at) ? a : b));
      update({ time: nearest.time });
    };
    /** @param {KeyboardEvent} event */
    const onKeyDown = ({ key }) => {
      const next = samples[samples.indexOf(shown) + ({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? NaN)];
      if (next) update({ time: next.time });
    };
    return h("section.card.chart",
      h("div.chart-head", h("h2", title), h("span.muted", chosen && clock(chosen.time * 1000))),
      h("div.chart-values", { "aria-live": chosen ? "polite" : "off" },
        series.map(({ label, field, color }) => h("div",
          h("strong", format(shown[field])), h("span.legend", { class: color }, label)))),
      h("div.plot", {
        tabindex: 0,
        role: "img",
        "aria-label": `${title} in the last ${minutes} minutes, at most ${format(peak)}`,
        onPointerMove, onKeyDown, onPointerLeave: reset, onBlur: reset,
      },
      h("span.plot-top", format(top)),
      h("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none" },
        h("path.rule", { d: `M0 0H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}M0 ${HEIGHT}H${WIDTH}` }),
        lines,
        h("path.cursor", { d: chosen ? `M${x(chosen)} 0V${HEIGHT}` : "" }))),
      h("div.axis", h("span", `${minutes} min ago`), h("span", "now")));
  });
}
