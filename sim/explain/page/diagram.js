// The space-time diagram: a lane for each node, simulated time to the right.

const LABELS = 84; // width of the lanes' names
const FEW = 500; // up to this many messages are drawn individually

class Diagram {
  constructor(canvas, view) {
    this.canvas = canvas;
    this.view = view; // {shard, moment, unfolded}
    this.from = 0;
    this.to = END;
    this.hits = [];
    this.listen();
    new ResizeObserver(() => this.draw()).observe(canvas.parentElement);
  }

  // -- Geometry
  x(at) {
    return LABELS + ((at - this.from) / (this.to - this.from)) * (this.width - LABELS);
  }
  time(x) {
    return this.from + ((x - LABELS) / (this.width - LABELS)) * (this.to - this.from);
  }
  layout() {
    let y = 24;
    this.faultLane = {y, row: 15};
    y += 54;
    this.lanes = [null];
    const height = RUN.nodes > 8 ? 40 : 54;
    for (let node = 1; node <= RUN.nodes; ++node, y += height)
      this.lanes.push({y, height: height - 14});
    this.clientLane = {y: y + 4, each: this.view.unfolded ? 18 : Math.min(5, 90 / RUN.clients)};
    this.height = y + 12 + (RUN.clients + 1) * this.clientLane.each;
  }

  // -- Movement
  show(from, to) {
    const length = Math.min(Math.max(to - from, 20), END * 1.1);
    const middle = (from + to) / 2;
    this.from = Math.max(-END * 0.05, Math.min(middle - length / 2, END * 1.05 - length));
    this.to = this.from + length;
    this.draw();
  }
  zoom(factor, at = (this.from + this.to) / 2) {
    const part = (at - this.from) / (this.to - this.from);
    const length = Math.max(20, (this.to - this.from) * factor);
    this.show(at - part * length, at + (1 - part) * length);
  }
  pan(part) {
    const by = part * (this.to - this.from);
    this.show(this.from + by, this.to + by);
  }
  goTo(at) {
    const length = Math.min(this.to - this.from, 400e3);
    this.show(at - length * 0.6, at + length * 0.4);
  }

  listen() {
    const canvas = this.canvas;
    canvas.addEventListener(
      "wheel",
      (event) => {
        event.preventDefault();
        if (Math.abs(event.deltaX) > Math.abs(event.deltaY)) this.pan(event.deltaX / this.width);
        else this.zoom(Math.exp(event.deltaY * 0.002), this.time(event.offsetX));
      },
      {passive: false},
    );
    let grip = null;
    canvas.addEventListener("pointerdown", (event) => {
      grip = {x: event.offsetX, from: this.from, to: this.to, moved: false};
      canvas.setPointerCapture(event.pointerId);
    });
    canvas.addEventListener("pointermove", (event) => {
      if (!grip) return this.point(event);
      const by = ((grip.x - event.offsetX) / (this.width - LABELS)) * (grip.to - grip.from);
      if (Math.abs(grip.x - event.offsetX) > 3) grip.moved = true;
      if (grip.moved) this.show(grip.from + by, grip.to + by);
    });
    canvas.addEventListener("pointerup", (event) => {
      const click = grip && !grip.moved;
      grip = null;
      if (click && event.offsetX > LABELS)
        this.view.choose(this.hit(event), this.time(event.offsetX));
    });
    canvas.addEventListener("pointerleave", () => this.tell(null));
    canvas.addEventListener("keydown", (event) => {
      const act = {
        ArrowLeft: () => this.pan(-0.15),
        ArrowRight: () => this.pan(0.15),
        "+": () => this.zoom(0.6),
        "=": () => this.zoom(0.6),
        "-": () => this.zoom(1.6),
        Home: () => this.show(0, END),
        PageUp: () => this.pan(-0.8),
        PageDown: () => this.pan(0.8),
      }[event.key];
      if (!act || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      act();
    });
  }
  hit(event) {
    const {offsetX: x, offsetY: y} = event;
    let best = null,
      nearest = 7;
    for (const hit of this.hits) {
      const dx = Math.max(hit.x - x, 0, x - hit.x - hit.width);
      const dy = Math.max(hit.y - y, 0, y - hit.y - hit.height);
      let distance = Math.max(dx, dy);
      if (hit.line) {
        const {x1, y1, x2, y2} = hit.line;
        const part = Math.min(
          1,
          Math.max(
            0,
            ((x - x1) * (x2 - x1) + (y - y1) * (y2 - y1)) / ((x2 - x1) ** 2 + (y2 - y1) ** 2 || 1),
          ),
        );
        distance = 1 + Math.hypot(x - x1 - part * (x2 - x1), y - y1 - part * (y2 - y1));
      }
      if (distance <= nearest) [best, nearest] = [hit, distance];
    }
    return best;
  }
  point(event) {
    this.tell(this.hit(event), event);
  }
  // The tooltip.
  tell(hit, event) {
    const tip = byId("tip");
    tip.hidden = !hit;
    if (!hit) return;
    tip.textContent = hit.words;
    const room = document.documentElement.clientWidth;
    tip.style.left = Math.max(8, Math.min(event.pageX + 14, room - tip.offsetWidth - 8)) + "px";
    tip.style.top = event.pageY + 18 + "px";
  }
  // Registers an area that the pointer can hover over or click.
  mark(x, y, width, height, words, moment, line) {
    this.hits.push({x, y, width, height, words, moment, line});
  }

  // -- Drawing
  draw() {
    const style = getComputedStyle(document.documentElement);
    this.color = new Proxy({}, {get: (_, name) => style.getPropertyValue("--" + name)});
    this.width = this.canvas.parentElement.clientWidth;
    this.layout();
    const scale = window.devicePixelRatio || 1;
    this.canvas.width = Math.round(this.width * scale);
    this.canvas.height = Math.round(this.height * scale);
    this.canvas.style.height = this.height + "px";
    this.hits = [];
    const g = (this.g = this.canvas.getContext("2d"));
    g.setTransform(scale, 0, 0, scale, 0, 0);
    g.font = "12px system-ui, sans-serif";
    g.textBaseline = "middle";
    this.drawTimes();
    g.save();
    g.beginPath();
    g.rect(LABELS, 0, this.width - LABELS, this.height);
    g.clip();
    this.drawFaults();
    for (let node = 1; node <= RUN.nodes; ++node) this.drawNode(node);
    this.drawSteps();
    this.drawMessages();
    this.drawRequests();
    this.drawMarks();
    g.restore();
    this.drawNames();
  }

  // `words`: a text, or ever shorter forms of one. If none fits, only the tooltip has it.
  text(words, x, y, room, color) {
    const shown = [words].flat().find((each) => this.g.measureText(each).width <= room);
    this.g.fillStyle = color;
    if (shown) this.g.fillText(shown, x, y);
  }

  drawTimes() {
    const g = this.g,
      least = (90 / (this.width - LABELS)) * (this.to - this.from);
    const unit = 10 ** Math.floor(Math.log10(least));
    const step = Math.max(1, unit * [1, 2, 5, 10].find((n) => unit * n >= least));
    for (let at = Math.ceil(this.from / step) * step; at <= this.to; at += step) {
      const x = Math.round(this.x(at)) + 0.5;
      if (x < LABELS) continue;
      g.strokeStyle = this.color.grid;
      g.beginPath();
      g.moveTo(x, 18);
      g.lineTo(x, this.height);
      g.stroke();
      const words = clock(at, step),
        end = x + 3 + g.measureText(words).width;
      const free = this.marks().every((mark) => x > mark.left + mark.width || end < mark.left);
      if (free && end < this.width) this.text(words, x + 3, 9, 90, this.color.dim);
    }
  }

  drawFaults() {
    const g = this.g,
      {y, row: height} = this.faultLane;
    const free = [-1e9, -1e9, -1e9]; // where the labels of each row end
    for (const fault of FAULTS_SEEN) {
      if (fault.to < this.from || fault.at > this.to) continue;
      const x = this.x(fault.at),
        end = Math.max(x + 3, this.x(fault.to));
      const begin = Math.max(x, LABELS);
      const row = free.findIndex((from) => from <= begin);
      g.fillStyle = this.color.fault;
      if (row < 0) {
        // no room for its name
        g.fillRect(x, y - 4, 2.5, 4);
        this.mark(
          x,
          y - 5,
          4,
          5,
          `Fault at ${clock(fault.at)}: ${fault.text}`,
          momentAt(fault.at, fault.text, fault.nodes[0] || 0),
        );
        continue;
      }
      const top = y + row * height;
      g.fillStyle = this.color["fault-soft"];
      g.fillRect(x, top + 1, end - x, height - 2);
      g.fillStyle = this.color.fault;
      g.fillRect(x, top + 1, 2.5, height - 2);
      const label =
        fault.name.replace(/_/g, " ") + (fault.nodes.length ? " " + fault.nodes.join(",") : "");
      free[row] = Math.max(end, begin + g.measureText(label).width + 8) + 3;
      this.text(label, begin + 5, top + height / 2 + 0.5, 400, this.color.text);
      this.mark(
        x,
        top,
        Math.max(end - x, 8),
        height,
        `Fault at ${clock(fault.at)}: ${fault.text}`,
        momentAt(fault.at, fault.text, fault.nodes[0] || 0),
      );
    }
  }

  drawNode(node) {
    const g = this.g,
      {y, height} = this.lanes[node],
      shard = this.view.shard;
    g.fillStyle = this.color.down;
    g.fillRect(this.x(0), y, this.x(END) - this.x(0), height);
    for (const [i, life] of LIVES[node].entries()) {
      const x = this.x(life.from),
        end = this.x(life.to);
      g.fillStyle = this.color.up;
      g.fillRect(x, y, end - x, height);
      if (life.how >= 0 && end > LABELS && end < this.width) {
        const words = `node ${node} ${ENDS[life.how]}`,
          next = LIVES[node][i + 1];
        const room = (next ? this.x(next.from) : this.width) - end - 8;
        this.text(
          ENDS[life.how].replace(/^(has|was) /, ""),
          end + 4,
          y + height / 2,
          room,
          this.color.text,
        );
        this.mark(
          end,
          y,
          8,
          height,
          `${clock(life.to)}: ${words}${life.text ? ": " + life.text : ""}`,
          momentAt(life.to, words, node),
        );
      }
    }
    for (const {from, to, role, term} of this.view.roles.get(node) || []) {
      if (to < this.from || from > this.to) continue;
      const x = Math.max(this.x(from), LABELS),
        end = Math.min(this.x(to), this.width);
      g.fillStyle = this.color["role" + role];
      g.fillRect(x, y, Math.max(end - x, 1), 16);
      const name = role === 1 ? "pre-vote" : ROLES[role];
      const words = [`${name}, term ${term}`, `${name} ${term}`, name[0].toUpperCase() + term];
      this.text(words, x + 5, y + 8.5, end - x - 8, this.color["on-role" + role]);
      this.mark(
        x,
        y,
        end - x,
        16,
        `node ${node}, shard ${shard}: ${ROLES[role]}, term ${term}, from ${clock(from)}`,
      );
    }
    g.fillStyle = this.color.paused;
    for (const pause of PAUSES[node]) {
      const x = this.x(pause.from),
        end = this.x(pause.to);
      if (end < LABELS || x > this.width) continue;
      g.fillRect(x, y, end - x, height);
      this.text(["stands still", "paused"], x + 5, y + height - 9, end - x - 8, this.color.text);
    }
  }

  // The steps of the shard's replicas: ticks, and labels where there is room.
  drawSteps() {
    const g = this.g,
      rows = STEPS_OF[this.view.shard] || [];
    const first = firstFrom(rows, STEPS.at, this.from),
      end = firstFrom(rows, STEPS.at, this.to);
    const names = [
      "start",
      "elected",
      "append",
      "disk",
      "vote",
      "commit",
      "apply",
      "snapshot",
      "read",
    ];
    const colors = [
      "dim",
      "role3",
      "append",
      "durable",
      "role2",
      "committed",
      "applied",
      "append",
      "dim",
    ];
    const drawn = new Map(); // by lane and row: the last pixel with a mark, and where its words end
    for (let i = first; i < end; ++i) {
      const row = rows[i],
        what = STEPS.what[row],
        {y, height} = this.lanes[STEPS.node[row]];
      // A script's own reads are in the clients' lanes, and the nodes read all the time.
      if (what >= HELD || (what === SERVED && RUN.script)) continue;
      const x = this.x(STEPS.at[row]),
        key = STEPS.node[row] * 4 + (what === APPLIED || what === COMMITTED ? 1 : 0);
      const top = y + 17 + ((key % 4) * (height - 17)) / 2;
      const last = drawn.get(key) || {x: -9, end: -9};
      if (x - last.x < 1) continue;
      g.fillStyle = this.color[colors[what]];
      g.fillRect(x, top + 1, 2, (height - 17) / 2 - 1);
      last.x = x;
      if (end - first < 400) {
        const label = names[what] + (STEPS.index[row] ? " " + STEPS.index[row] : "");
        const room = g.measureText(label).width;
        const next = this.nextStep(rows, i, end);
        if (x >= last.end && next - x > room + 8) {
          this.text(label, x + 4, top + (height - 17) / 4 + 0.5, room + 4, this.color.text);
          last.end = x + room + 8;
        }
        this.mark(
          x - 1,
          top,
          5,
          height / 3,
          `${clock(STEPS.at[row])}: ${stepWords(row)}`,
          momentOfStep(row),
        );
      }
      drawn.set(key, last);
    }
  }
  nextStep(rows, i, end) {
    const upper = (what) => what === APPLIED || what === COMMITTED;
    for (let next = i + 1; next < end; ++next) {
      const row = rows[next];
      if (
        STEPS.node[row] === STEPS.node[rows[i]] &&
        STEPS.what[row] < HELD &&
        upper(STEPS.what[row]) === upper(STEPS.what[rows[i]])
      )
        return this.x(STEPS.at[row]);
    }
    return Infinity;
  }

  drawMessages() {
    const g = this.g,
      rows = SENT_OF[this.view.shard] || [];
    const first = firstFrom(rows, SENT.at, this.from - 200e3),
      end = firstFrom(rows, SENT.at, this.to);
    if (end - first > FEW) return;
    for (let i = first; i < end; ++i) {
      const m = messageAt(rows[i]),
        heartbeat = m.kind >= 14;
      const from = this.lanes[m.from],
        to = this.lanes[m.to],
        down = m.to > m.from;
      const lost = m.took < 0,
        flying = lost && m.at > END - 500e3; // the run ended before it could arrive
      const x1 = this.x(m.at),
        y1 = down ? from.y + from.height : from.y;
      let x2 = this.x(m.at + Math.max(m.took, 0)),
        y2 = down ? to.y : to.y + to.height;
      if (lost) [x2, y2] = [x1 + 14, y1 + (down ? 10 : -10)];
      if (x2 < LABELS) continue;
      g.strokeStyle = g.fillStyle = flying
        ? this.color.faint
        : lost
          ? this.color.bad
          : heartbeat
            ? this.color.faint
            : this.color.message;
      g.lineWidth = heartbeat ? 1 : 1.4;
      g.beginPath();
      g.moveTo(x1, y1);
      g.lineTo(x2, y2);
      g.stroke();
      const angle = Math.atan2(y2 - y1, x2 - x1);
      g.beginPath();
      if (flying) {
        g.arc(x2, y2, 2, 0, 7);
        g.fill();
      } else if (lost) {
        g.moveTo(x2 - 3, y2 - 3);
        g.lineTo(x2 + 3, y2 + 3);
        g.moveTo(x2 + 3, y2 - 3);
        g.lineTo(x2 - 3, y2 + 3);
        g.stroke();
      } else {
        g.moveTo(x2, y2);
        g.lineTo(x2 - 7 * Math.cos(angle - 0.4), y2 - 7 * Math.sin(angle - 0.4));
        g.lineTo(x2 - 7 * Math.cos(angle + 0.4), y2 - 7 * Math.sin(angle + 0.4));
        g.fill();
      }
      g.lineWidth = 1;
      this.mark(
        0,
        0,
        0,
        0,
        `${clock(m.at)}: ${messageWords(m)}` +
          (flying ? " (on its way)" : lost ? " (never arrived)" : ` (took ${span(m.took)})`),
        momentAt(m.at, messageWords(m), m.from),
        {x1, y1, x2, y2},
      );
    }
  }

  drawRequests() {
    const g = this.g,
      {y, each} = this.clientLane;
    const ends = new Map();
    for (let row = 0; row < REQUESTS.length; ++row) {
      const at = REQUESTS.at[row],
        open = REQUESTS.took[row] < 0;
      const to = open ? END : at + REQUESTS.took[row];
      if (to < this.from || at > this.to) continue;
      const client = REQUESTS.client[row],
        top = y + client * each;
      const x = this.x(at),
        end = Math.max(this.x(to), x + 1.5);
      if (end - (ends.get(client) ?? -9) < 1) continue;
      ends.set(client, end);
      const status = REQUESTS.status[row];
      g.fillStyle =
        this.color[open || !status ? "unanswered" : status < 400 ? "answered" : "refused"];
      g.globalAlpha = REQUESTS.shard[row] === this.view.shard ? 1 : 0.45;
      g.fillRect(x, top, end - x, each * 0.8);
      g.globalAlpha = 1;
      if (this.view.unfolded) {
        const version = REQUESTS.version[row];
        const words =
          RUN.texts[REQUESTS.text[row]] +
          " → " +
          (status || "no answer") +
          (version ? " v" + version : "");
        this.text(
          [words, words.split(" ")[0]],
          Math.max(x, LABELS) + 4,
          top + each / 2,
          end - Math.max(x, LABELS) - 6,
          this.color.text,
        );
      }
      this.mark(
        x,
        top,
        end - x,
        each * 0.8,
        `${clock(at)}: ${requestWords(row)}` + (open ? "" : `, after ${span(REQUESTS.took[row])}`),
        momentAt(to, requestWords(row), REQUESTS.node[row]),
      );
    }
  }

  // The violation and the chosen moment, with the places of their labels.
  marks() {
    const {moment, first} = this.view,
      out = [];
    if (moment && !(first && moment.at === first.at))
      out.push({at: moment.at, color: this.color.accent, words: "chosen"});
    if (first) out.push({at: first.at, color: this.color.bad, words: "violation"});
    for (const mark of out) {
      mark.x = this.x(mark.at);
      mark.width = this.g.measureText(mark.words).width + 10;
      mark.left = Math.min(mark.x - 1, this.width - mark.width);
    }
    const [one, other] = out;
    if (other && Math.abs(one.left - other.left) < Math.max(one.width, other.width))
      one.left =
        other.left + (other.left + 2 * other.width < this.width ? other.width : -one.width);
    return out.filter((mark) => mark.x >= LABELS && mark.x <= this.width);
  }
  drawMarks() {
    for (const {x, left, width, color, words} of this.marks()) {
      this.g.fillStyle = color;
      // Not over the names of the faults.
      this.g.fillRect(x - 1, 18, 2, 6);
      this.g.fillRect(x - 1, this.lanes[1].y - 6, 2, this.height);
      this.g.fillRect(left, 0, width, 18);
      this.text(words, left + 5, 9.5, width, this.color["on-mark"]);
    }
  }

  drawNames() {
    const g = this.g,
      members = this.view.roles;
    g.fillStyle = this.color.panel;
    g.fillRect(0, 0, LABELS, this.height);
    this.text("faults", 10, this.faultLane.y + 22, LABELS, this.color.dim);
    for (let node = 1; node <= RUN.nodes; ++node) {
      const {y, height} = this.lanes[node],
        chosen = this.view.subject.nodes.includes(node);
      g.font = (chosen ? "700" : "500") + " 13px system-ui, sans-serif";
      this.text(
        `node ${node}`,
        10,
        y + (members.has(node) ? height / 2 : height / 2 - 6),
        LABELS,
        chosen ? this.color.bad : this.color.text,
      );
      g.font = "11px system-ui, sans-serif";
      if (!members.has(node)) {
        const sameSite = isOfStandby(node) === isOfStandby(members.keys().next().value);
        const words = sameSite ? "no replica" : "other site";
        this.text(words, 10, y + height / 2 + 8, LABELS, this.color.dim);
      }
    }
    g.font = "12px system-ui, sans-serif";
    const {y, each} = this.clientLane;
    if (!this.view.unfolded) {
      this.text("clients", 10, y + ((RUN.clients + 1) * each) / 2, LABELS, this.color.dim);
      return;
    }
    for (let client = 0; client <= RUN.clients; ++client)
      this.text(`client ${client}`, 10, y + (client + 0.5) * each, LABELS, this.color.dim);
  }
}
