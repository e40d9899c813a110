import { h } from "../lib/dom.js";

const CIRCLE = "M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0";

/** Outlines on a grid of 24 by 24. */
const PATHS = {
  pulse: "M3 12h4l3-7 4 14 3-7h4",
  node: "M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.01M8 16.5h.01",
  grid: "M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z",
  drive: "M3 13l3-8h12l3 8v6H3zM3 13h18M17 16h.01",
  bucket: "M4 7a8 3 0 1 0 16 0a8 3 0 1 0-16 0l2 11c1 3.5 11 3.5 12 0l2-11",
  braces: "M9 4C4 4 9 12 4 12c5 0 0 8 5 8M15 4c5 0 0 8 5 8-5 0 0 8-5 8",
  gauge: "M5 19a9 9 0 1 1 14 0M12 14l4-5",
  user: "M8 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0M5 21c0-8 14-8 14 0",
  group: "M6 9a3 3 0 1 0 6 0a3 3 0 1 0-6 0M3 20c0-7 12-7 12 0M16 6a3 3 0 0 1 0 6M18 15q3 1 3 5",
  shield: "M12 3l8 3c0 8-2 12-8 15C6 18 4 14 4 6z",
  tenant: "M5 21V4h10v17M15 10h4v11M3 21h18M9 8h2M9 12h2M9 16h2",
  log: "M3 8h18v8H3zM9 8v8M15 8v8",
  steps: "M4 6h8M8 12h8M13 18h7",
  folder: "M3 5h6l2 3h10v11H3z",
  file: "M6 3h8l5 5v13H6zM14 3v5h5",
  key: "M3 16a4 4 0 1 0 8 0a4 4 0 1 0-8 0M10 13l10-9M16 8l3 3",
  upload: "M12 16V4M7 9l5-5 5 5M4 16v4h16v-4",
  download: "M12 4v12M7 11l5 5 5-5M4 16v4h16v-4",
  link: "M9 15l6-6M11 6l1-1a5 5 0 0 1 7 7l-1 1M13 18l-1 1a5 5 0 0 1-7-7l1-1",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  edit: "M4 20l1-5L16 4l4 4L9 19zM14 6l4 4",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  undo: "M8 5L4 9l4 4M4 9h10a5 5 0 0 1 0 10h-4",
  plus: "M12 5v14M5 12h14",
  close: "M6 6l12 12M18 6L6 18",
  menu: "M4 7h16M4 12h16M4 17h16",
  left: "M14 6l-6 6 6 6",
  right: "M10 6l6 6-6 6",
  ascending: "M12 19V5M7 10l5-5 5 5",
  descending: "M12 5v14M7 14l5 5 5-5",
  unsorted: "M8 9l4-4 4 4M8 15l4 4 4-4",
  move: "M3 5h6l2 3h10v11H3zM8 13.5h8M13 11l3 2.5-3 2.5",
  refresh: "M19 8a8 8 0 1 0 1 4M20 3v5h-5",
  play: "M7 5l12 7-12 7z",
  pause: "M9 5v14M15 5v14",
  search: "M4 11a7 7 0 1 0 14 0a7 7 0 1 0-14 0M16 16l4 4",
  exit: "M10 4H5v16h5M10 12h10M16 8l4 4-4 4",
  light: "M8 12a4 4 0 1 0 8 0a4 4 0 1 0-8 0M12 2v2M12 20v2M2 12h2M20 12h2"
    + "M5 5l1 1M18 18l1 1M5 19l1-1M18 6l1-1",
  dark: "M10 4a8 8 0 1 0 10 10A8 8 0 0 1 10 4",
  system: "M3 5h18v11H3zM8 20h8M12 16v4",
  good: `${CIRCLE}M8 12l3 3 5-6`,
  clock: `${CIRCLE}M12 7v5l3 2`,
  info: `${CIRCLE}M12 11v5M12 8h.01`,
  warn: "M12 4l9 16H3zM12 10v4M12 17h.01",
  bad: `${CIRCLE}M12 8v5M12 16h.01`,
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export const icon = (name) =>
  h("svg.icon", { viewBox: "0 0 24 24", "aria-hidden": "true" }, h("path", { d: PATHS[name] }));
