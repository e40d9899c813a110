// @ts-check
// Stage: shows the loaded recording at the player's moment, with the controls for time.

const EVENTS_SHOWN = 8;
/** With more shards, the reader chooses one. */
const SHARDS_SHOWN = 4;

/** @param {string} id */
function inputById(id) {
  return /** @type {HTMLInputElement} */ (byId(id));
}

class Stage {
  /** @param {Controls} controls */
  constructor(controls) {
    this.controls = controls;
    this.player = new Player(() => this.show());
    this.cluster = new ClusterView(byId("cluster"), (node) => controls.select(node),
      (node, other) => controls.toggleLink(node, other));
    /** @type {number[] | null} those that the lesson is about */
    this.wanted = null;
    /** @type {number[]} */
    this.shards = [];
    /** @type {Diagram | null} */
    this.diagram = null;
    // The diagram reads these.
    this.shard = 0;
    this.unfolded = true;
    this.subject = {nodes: []};
    this.roles = new Map();
    /** @type {{at: number} | null} */
    this.moment = null;
    /** @type {{at: number} | null} */
    this.first = null;
    this.listen();
  }

  listen() {
    const player = this.player;
    byId("rewind").addEventListener("click", () => player.seek(0));
    byId("back").addEventListener("click", () => player.stepBack());
    byId("play").addEventListener("click", () => player.toggle());
    byId("step").addEventListener("click", () => player.step());
    const [time, speed] = ["time", "speed"].map(inputById);
    time.addEventListener("input", () => player.seek(Number(time.value) * 1e3));
    speed.addEventListener("change", () => (player.speed = Number(speed.value)));
    byId("shard").addEventListener("change", () => {
      this.shard = Number(inputById("shard").value);
      this.chooseShards();
      player.seek(player.now);
    });
  }

  /**
   * For a click on the diagram.
   * @param {{moment?: {at: number}} | null} hit
   * @param {number} at
   */
  choose(hit, at) {
    this.player.seek(hit?.moment?.at ?? at);
  }

  chooseShards() {
    const all = Array.from({length: RUN.shards}, (_, shard) => shard);
    if (this.shard >= RUN.shards) this.shard = 0;
    this.shards = this.wanted ?? (all.length <= SHARDS_SHOWN ? all : [this.shard]);
    this.roles = new Map(replicasOf(this.shard).map((node) => [node, rolesOf(this.shard, node)]));
    this.player.happenings = happeningsOf(this.shards);
    update(byId("shard"), ...all.map((shard) => el("option", {value: shard}, String(shard))));
    inputById("shard").value = String(this.shard);
    byId("shard-choice").hidden = all.length === 1;
    byId("logs").hidden = this.shards.length === 0;
  }

  /**
   * Call it after load().
   * @param {number} at
   */
  loaded(at) {
    this.chooseShards();
    this.first = RUN.violation ?? null;
    this.unfolded = Boolean(RUN.script);
    inputById("time").max = String(Math.ceil(END / 1e3));
    byId("transactions-part").hidden = TRANSACTIONS.length === 0;
    this.diagram ??= new Diagram(byId("diagram"), this);
    Object.assign(this.diagram, {from: 0, to: END});
    this.player.seek(at);
  }

  show() {
    const {now, playing, happenings} = this.player;
    fill("play", playing ? "Pause" : "Play");
    fill("now", clock(now));
    inputById("time").value = String(now / 1e3);
    byId("time").setAttribute("aria-valuetext", clock(now, 1e3));
    const past = happenings.slice(0, this.player.passed()).slice(-20 * EVENTS_SHOWN).reverse();
    const recent = past.filter(({words}, i) => past.findIndex((each) => each.words === words) === i)
      .slice(0, EVENTS_SHOWN);
    // A screen reader could not follow while it plays.
    byId("latest").setAttribute("aria-live", playing ? "off" : "polite");
    update(byId("latest"), recent.length ? `Last: ${recent[0].words}` : null);
    update(byId("events"), ...recent.map(({at, words}) =>
      el("li", {}, el("span", {class: "when"}, clock(at)), el("span", {}, words))));
    const lasting = FAULTS_SEEN.filter(({at, to}) => at <= now && now < to).slice(-ROWS_SHOWN);
    update(byId("in-effect"), ...lasting.map(({at, text}) =>
      el("li", {}, `Since ${clock(at, 1e3)}: ${text}`)));
    this.controls.show(now);
    this.cluster.selected = this.controls.enabled ? this.controls.node : 0;
    this.cluster.show(now, this.shards);
    showRequests(byId("requests"), now);
    showTransactions(byId("transactions"), now);
    showReplicas(byId("replicas"), now, this.shards);
    showFlights(byId("flights"), now, this.shards,
      this.controls.enabled ? (flight) => this.controls.hold(flight) : undefined);
    this.moment = {at: now};
    if (!playing) this.diagram?.draw();
  }
}
