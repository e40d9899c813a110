// @ts-check
// ClusterView: draws the nodes with their roles, the links, and the messages on them.

/** @typedef {{x: number, y: number}} Point */
/** @typedef {Point & {width: number}} Area that of a label, by its centre */

const BOX_WIDTH = 196;
const BOX_LINE = 18;
const LETTER_WIDTH = 7;
const LABEL_HEIGHT = 18;
/** In each direction of a link. The list of messages has all. */
const LABELS_ON_LINK = 2;

class ClusterView {
  /**
   * @param {HTMLElement} parent
   * @param {(node: number) => void} [onNode] for the pointer; the keyboard has other controls
   * @param {(node: number, other: number) => void} [onLink]
   */
  constructor(parent, onNode, onLink) {
    this.picture = svg("svg", {class: onNode ? "cluster clickable" : "cluster", role: "img"});
    parent.append(this.picture);
    /** @type {Map<number, Point>} */
    this.centres = new Map();
    this.boxHeight = 0;
    this.top = 0;
    this.bottom = 0;
    this.selected = 0;
    // Not on "click", because the picture may be redrawn while the button is down.
    this.picture.addEventListener("pointerdown", (event) => {
      const part = /** @type {Element} */ (event.target).closest("[data-nodes]");
      const [node, other] = part?.getAttribute("data-nodes")?.split(" ").map(Number) ?? [];
      if (other) onLink?.(node, other);
      else if (node) onNode?.(node);
    });
  }

  /**
   * @param {number} at
   * @param {number[]} shards
   */
  show(at, shards) {
    const all = Array.from({length: RUN.nodes}, (_, i) => i + 1);
    const nodes = RUN.script ? all.filter((node) => processAt(node, at).exists) : all;
    const replicas = shards.map((shard) => ({shard, each: replicasAt(shard, at)}));
    const own = RUN.script?.shards ?? RUN.shards;
    const lines = nodes.map((node) => [
      {words: conditionAt(node, at), style: "condition"},
      ...replicas.flatMap(({shard, each}) => each.filter((replica) => replica.node === node).map(
        ({role, words}) => ({
          words: `s${shard % own}: ${words}${role === 3 ? " ★" : ""}`,
          style: role === 3 ? "leads" : "",
        }))),
    ].filter(({words}) => words));
    this.place(nodes, 1 + Math.max(1, ...lines.map((each) => each.length)));
    const blocked = blockedAt(at);
    const flights = flightsAt(at, shards);
    const links = nodes.flatMap((node) => nodes.filter((other) => other !== node).map(
      (other) => ({node, other})));
    /** @type {Area[]} */
    const taken = [];
    update(
      this.picture,
      ...links.filter(({node, other}) => node < other).map(
        ({node, other}) => this.link(node, other, blocked, taken)),
      ...nodes.map((node, i) => this.box(node, at, lines[i])),
      ...links.flatMap(({node, other}) => this.traffic(
        flights.filter((flight) => flight.from === node && flight.to === other), at, taken)),
    );
    this.picture.setAttribute("aria-label",
      `${plural(nodes.length, "node")} and the messages between them. The tables have the same.`);
  }

  /**
   * Puts the nodes on an ellipse, and fits the picture around them.
   * @param {number[]} nodes
   * @param {number} lines of text in a box
   */
  place(nodes, lines) {
    this.boxHeight = lines * BOX_LINE + 12;
    const scale = Math.max(1, nodes.length / 4);
    const first = nodes.length % 2 === 1 ? -0.5 : -0.5 - 1 / nodes.length;
    this.centres = new Map(nodes.map((node, i) => {
      const angle = Math.PI * (first + (2 * i) / nodes.length);
      const height = 85 + 0.7 * this.boxHeight;
      return [node, {x: 265 * scale * Math.cos(angle), y: height * scale * Math.sin(angle)}];
    }));
    const points = [...this.centres.values()];
    const half = Math.max(280, ...points.map(({x}) => Math.abs(x) + BOX_WIDTH / 2)) + 4;
    const margin = this.boxHeight / 2 + 18;
    this.top = Math.min(0, ...points.map(({y}) => y)) - margin;
    this.bottom = Math.max(0, ...points.map(({y}) => y)) + margin;
    const box = [-half, this.top, 2 * half, this.bottom - this.top];
    this.picture.setAttribute("viewBox", box.join(" "));
  }

  /**
   * @param {number} from
   * @param {number} to
   * @param {number} part 0 at the edge of the first box, 1 at that of the second
   * @param {number} [width] of a label, which is put beside the link, on the right of the direction
   * @returns {Point}
   */
  pointOn(from, to, part, width = 0) {
    const [a, b] = [from, to].map((node) => this.centres.get(node) ?? {x: 0, y: 0});
    const dx = b.x - a.x, dy = b.y - a.y, length = Math.hypot(dx, dy);
    const inBox = Math.min(BOX_WIDTH / 2 / Math.abs(dx), this.boxHeight / 2 / Math.abs(dy));
    const along = inBox + part * (1 - 2 * inBox);
    const [nx, ny] = [-dy / length, dx / length];
    const aside = width ? (Math.abs(nx) * width + Math.abs(ny) * LABEL_HEIGHT) / 2 + 2 : 0;
    return {x: a.x + dx * along + nx * aside, y: a.y + dy * along + ny * aside};
  }

  /**
   * @param {number} node
   * @param {number} other
   * @param {Set<string>} blocked
   * @param {Area[]} taken
   */
  link(node, other, blocked, taken) {
    const [a, middle, b] = [0, 0.5, 1].map((part) => this.pointOn(node, other, part));
    const ends = {x1: a.x, y1: a.y, x2: b.x, y2: b.y};
    const forth = blocked.has(`${node} ${other}`), back = blocked.has(`${other} ${node}`);
    const words = forth && back ? "✕ cut" : forth ? `✕ ${node}→${other}` : `✕ ${other}→${node}`;
    const style = forth || back ? "link blocked" : "link";
    return svg("g", {class: style, "data-nodes": `${node} ${other}`},
      svg("line", {...ends, class: "reach"}), svg("line", ends),
      forth || back ? this.label(middle, words, "block", taken) : null);
  }

  /**
   * @param {number} node
   * @param {number} at
   * @param {{words: string, style: string}[]} lines
   */
  box(node, at, lines) {
    const {x, y} = this.centres.get(node) ?? {x: 0, y: 0};
    const left = x - BOX_WIDTH / 2, top = y - this.boxHeight / 2;
    const {runs, trouble} = processAt(node, at);
    const fault = FAULTS_SEEN.find(
      (each) => each.name === "stall" && each.nodes[0] === node && each.at <= at && at < each.to);
    return svg("g", {class: runs ? "node" : "node off", "data-nodes": node},
      svg("rect", {x: left, y: top, width: BOX_WIDTH, height: this.boxHeight, rx: 8}),
      svg("text", {x: left + 9, y: top + 19, class: "name"},
        `${node === this.selected ? "▸ " : ""}node ${node}`),
      svg("text", {x: left + BOX_WIDTH - 9, y: top + 19, class: "trouble"},
        trouble || (fault ? "disk stalls" : "")),
      ...lines.map(({words, style}, i) =>
        svg("text", {x: left + 9, y: top + 19 + (i + 1) * BOX_LINE, class: style}, words)));
  }

  /**
   * @param {Flight[]} flights in one direction of one link
   * @param {number} at
   * @param {Area[]} taken
   */
  traffic(flights, at, taken) {
    const out = [];
    let labels = 0;
    for (const flight of flights.toReversed()) {
      const isCall = flight.kind === "request", isLost = flight.took < 0 && !flight.isHeld;
      const isLate = flight.isHeld || flight.took > USUAL_FLIGHT;
      const travel = isLost ? 2 * LOST_FLIGHT : isLate ? LOST_FLIGHT / 2 : flight.took;
      const arrives = flight.took < 0 ? Infinity : flight.at + flight.took;
      const began = isLost ? flight.at : arrives - travel;
      const part = isCall ? 0.5 : 0.2 + 0.6 * Math.max(0, (at - began) / travel);
      if (!flight.label) {
        const {x, y} = this.pointOn(flight.from, flight.to, part);
        if (!isLate) out.push(svg("circle", {cx: x, cy: y, r: 3, class: "heartbeat"}));
      } else if (++labels <= LABELS_ON_LINK) {
        const waits = flight.isHeld ? "held: " : "late: ";
        const mark = isCall ? "" : isLost ? "✕ " : isLate && at < began ? waits : "";
        const words = `${mark}${flight.label} →${flight.to}`;
        const point = this.pointOn(flight.from, flight.to, part, labelWidth(words));
        out.push(this.label(point, words, isCall ? "call" : isLost ? "block" : "message", taken));
      }
    }
    return out;
  }

  /**
   * Draws it at the nearest free place above or below `wanted`, and adds that to `taken`. If there
   * is none, the list of messages must do.
   * @param {Point} wanted
   * @param {string} words
   * @param {string} style
   * @param {Area[]} taken
   */
  label({x, y: wantedY}, words, style, taken) {
    const width = labelWidth(words);
    /** @type {(y: number, other: Area, height: number) => boolean} */
    const covers = (y, other, height) => Math.abs(other.x - x) < (other.width + width) / 2 &&
      Math.abs(other.y - y) < (height + LABEL_HEIGHT) / 2;
    const boxes = [...this.centres.values()].map((centre) => ({...centre, width: BOX_WIDTH}));
    const y = [0, 10, -10, 20, -20, 30, -30, 40, -40].map((by) => wantedY + by).find((each) =>
      this.top + LABEL_HEIGHT / 2 <= each && each + LABEL_HEIGHT / 2 <= this.bottom &&
      !taken.some((other) => covers(each, other, LABEL_HEIGHT)) &&
      !boxes.some((box) => covers(each, box, this.boxHeight)));
    if (y === undefined) return null;
    taken.push({x, y, width});
    return svg("g", {class: `label ${style}`},
      svg("rect", {x: x - width / 2, y: y - LABEL_HEIGHT / 2, width, height: LABEL_HEIGHT, rx: 9}),
      svg("text", {x, y: y + 4}, words));
  }
}

/** @param {string} words */
function labelWidth(words) {
  return words.length * LETTER_WIDTH + 10;
}
