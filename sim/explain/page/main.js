// The page around the diagram: verdict, causes, logs, counts and plan.

class View {
  constructor() {
    this.violation = RUN.violation || null;
    this.subject = subjectOf(this.violation ? REPORT.detail || "" : "");
    this.first = this.violation ? momentOfViolation(this.subject) : null;
    if (this.first && !this.subject.nodes.length && this.first.node && this.subject.among < 2)
      this.subject.nodes = [this.first.node];
    const busiest = STEPS_OF.reduce(
      (best, rows, shard) => (rows.length > STEPS_OF[best].length ? shard : best),
      0,
    );
    this.shard =
      this.subject.shard !== null && this.subject.shard < RUN.shards ? this.subject.shard : busiest;
    this.index = this.subject.index;
    this.agreed = /^(digest|audit)$/.test(checker()) ? lastAgreement(this.subject) : null;
    this.moment = this.first;
    this.unfolded = false;
    this.roles = this.rolesNow();
    this.diagram = new Diagram(byId("diagram"), this);
    this.cluster = new ClusterView(byId("cluster"));
    this.controls();
    if (this.first) this.goToViolation();
    else this.choose(null, END);
  }

  rolesNow() {
    return new Map(replicasOf(this.shard).map((node) => [node, rolesOf(this.shard, node)]));
  }

  setShard(shard) {
    this.shard = shard;
    this.roles = this.rolesNow();
    this.index = shard === this.subject.shard ? this.subject.index : null;
    byId("shard").value = shard;
    if (this.moment) this.moment = momentAt(this.moment.at, "", 0);
    this.diagram.draw();
    this.showLogs();
  }

  // Selects the moment of the clicked item, or only the time.
  choose(hit, at) {
    this.moment = hit && hit.moment ? hit.moment : momentAt(at, "", 0);
    const step = this.moment.after > this.moment.before ? this.moment.before : -1;
    if (step >= 0 && STEPS.index[step]) this.index = STEPS.index[step];
    this.diagram.draw();
    this.showLogs();
  }

  goTo(moment) {
    this.moment = moment;
    this.diagram.goTo(moment.at);
    this.showLogs();
  }

  goToViolation() {
    if (this.subject.shard !== null && this.shard !== this.subject.shard)
      this.setShard(this.subject.shard);
    this.index = this.subject.index;
    this.moment = this.first;
    // Zoom in, so that the last steps do not overlap.
    const rows = (STEPS_OF[this.shard] || []).filter((row) => row < this.first.before);
    const early = rows.length ? STEPS.at[rows[Math.max(0, rows.length - 10)]] : 0;
    const length = Math.min(Math.max((this.first.at - early) * 1.1, 2e3), 120e3);
    // A liveness violation is best shown from the moment at which progress was due.
    if (REPORT.class.startsWith("liveness")) this.diagram.show(LAST_PHASE - 5e6, END + 2e6);
    else this.diagram.show(this.first.at - length, this.first.at + length / 5);
    this.showLogs();
  }

  // The next step of the shard in this direction.
  step(by) {
    const rows = STEPS_OF[this.shard];
    const {before, after} = this.moment;
    let i = 0;
    while (i < rows.length && rows[i] < (by > 0 ? after : before)) ++i;
    const row = rows[by > 0 ? i : i - 1];
    if (row === undefined) return;
    this.moment = momentOfStep(row);
    const {from, to} = this.diagram;
    if (this.moment.at < from || this.moment.at > to) this.diagram.goTo(this.moment.at);
    else this.diagram.draw();
    this.showLogs();
  }

  controls() {
    const select = byId("shard");
    for (let shard = 0; shard < RUN.shards; ++shard)
      select.append(el("option", {value: shard}, String(shard)));
    select.value = this.shard;
    select.addEventListener("change", () => this.setShard(Number(select.value)));
    const click = (id, act) => byId(id).addEventListener("click", act);
    click("closer", () => this.diagram.zoom(0.5));
    click("farther", () => this.diagram.zoom(2));
    click("whole", () => this.diagram.show(0, END));
    click("violation", () => this.goToViolation());
    byId("violation").hidden = !this.first;
    click("unfold", () => {
      this.unfolded = !this.unfolded;
      byId("unfold").setAttribute("aria-pressed", this.unfolded);
      this.diagram.draw();
    });
    click("earlier", () => this.step(-1));
    click("later", () => this.step(1));
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () =>
      this.diagram.draw(),
    );
  }

  showLogs() {
    const {before, at, words} = this.moment;
    this.cluster.show(at, [this.shard]);
    showFlights(byId("flights"), at, [this.shard]);
    showTransactions(byId("transactions"), at);
    const same = [ELECTED, SERVED, ROLE, AUDITED].includes(STEPS.what[before]);
    const after = same ? before : this.moment.after;
    const logs = logsAt(this.shard, before),
      then = logsAt(this.shard, after);
    let index = this.index;
    const most = (name) => Math.max(...[...logs.values()].map((log) => log[name]));
    if (index === null) index = most("committed") || most("last") || 1;
    byId("logs-title").textContent = `Logs of shard ${this.shard} around entry ${index}`;
    const isViolation = this.moment === this.first;
    const title =
      after === before ? "At this moment" : isViolation ? "The last good state" : "Before";
    fill(
      "logs",
      el("h3", {}, title, el("small", {}, clock(at))),
      logTable(this, logs, null, index),
      words && words !== REPORT.detail
        ? el("p", {class: "step"}, el("b", {}, isViolation ? "The step: " : "Then: "), words)
        : null,
      after > before ? el("h3", {}, isViolation ? "The first bad state" : "After") : null,
      after > before ? logTable(this, then, logs, index) : null,
    );
  }
}

// The logs side by side, with entries that differ between replicas in different colours.
function logTable(view, logs, earlier, index) {
  const nodes = [...logs.keys()];
  const head = nodes.map((node) => {
    const log = logs.get(node),
      at = view.moment.at;
    const piece = (view.roles.get(node) || []).filter((p) => p.from <= at).pop();
    const up = LIVES[node].some((life) => life.from <= at && (at < life.to || life.how < 0));
    const role = !up ? "down" : piece ? `${ROLES[piece.role]}, term ${piece.term}` : "starts";
    const ends = `disk ${log.durable} · committed ${log.committed} · applied ${log.applied}`;
    const voteOf = (l) => (l.vote ? `vote for node ${l.vote} in term ${l.term}` : "no vote");
    const voted = earlier && voteOf(earlier.get(node)) !== voteOf(log);
    return el(
      "th",
      {scope: "col", class: view.subject.nodes.includes(node) ? "subject" : null},
      `node ${node}`,
      el("small", {}, role),
      el("small", {class: voted ? "changed" : null}, voteOf(log)),
      el("small", {}, ends),
    );
  });
  const last = Math.max(...nodes.map((node) => logs.get(node).last));
  const rows = [];
  const agreed = view.agreed !== null && index === view.subject.index ? view.agreed : index;
  const first = Math.max(1, index - 15, Math.min(index - 4, agreed + 1));
  for (let i = first; i <= Math.min(last, index + view.subject.after); ++i) {
    const entries = nodes.map((node) => logs.get(node).entry(i));
    const kinds = [
      ...new Set(entries.filter((e) => e && !e.gone).map((e) => `${e.term} ${e.text}`)),
    ];
    const cells = entries.map((entry, n) => {
      const old = earlier && earlier.get(nodes[n]).entry(i);
      const changed = earlier && JSON.stringify(old) !== JSON.stringify(entry);
      return entryCell(entry, kinds.length > 1 ? kinds : [], changed);
    });
    rows.push(
      el(
        "tr",
        {class: i === view.subject.index && view.shard === view.subject.shard ? "subject" : null},
        el("th", {scope: "row"}, String(i)),
        ...cells,
      ),
    );
  }
  return el(
    "div",
    {class: "scroll"},
    el(
      "table",
      {class: "logs"},
      el("thead", {}, el("tr", {}, el("th", {scope: "col"}, "entry"), ...head)),
      el("tbody", {}, ...rows),
    ),
  );
}

// Keys can have a thousand characters.
function brief(text) {
  return text.length > 70 ? text.slice(0, 45) + "…" + text.slice(-20) : text;
}

function entryCell(entry, kinds, changed) {
  if (!entry) return el("td", {class: "none" + (changed ? " changed" : "")}, "—");
  if (entry.gone) return el("td", {class: "none"}, "in the state");
  const kind = kinds.indexOf(`${entry.term} ${entry.text}`);
  const mark = (on, letter, title) =>
    el("i", {class: on ? "on" : "off", title: on ? title : "not " + title}, letter);
  return el(
    "td",
    {class: (kind >= 0 ? "differs" + (kind % 3) : "") + (changed ? " changed" : "")},
    el(
      "span",
      {class: "marks"},
      mark(entry.durable, "D", "on disk"),
      mark(entry.committed, "C", "committed"),
      mark(entry.applied, "A", "applied"),
    ),
    el("b", {}, `term ${entry.term}`),
    " ",
    el("span", {title: RUN.texts[entry.text]}, brief(RUN.texts[entry.text] ?? "")),
  );
}

function showVerdict(view) {
  const failed = REPORT.outcome === "fail";
  document.title = `Seed ${REPORT.seed}: ${failed ? REPORT.class : REPORT.outcome}`;
  fill("title", `Run of seed ${REPORT.seed}`);
  const outcome = {pass: "held", fail: "failed", inconclusive: "inconclusive"}[REPORT.outcome];
  byId("outcome").textContent = outcome;
  byId("outcome").className = "badge " + REPORT.outcome;
  if (!failed) {
    const why = [REPORT.class, REPORT.detail].filter(Boolean).join(": ");
    fill(
      "verdict",
      el("p", {}, REPORT.outcome === "pass" ? "No checker has found a violation." : why),
    );
    byId("causes-panel").hidden = true;
    return;
  }
  const {subject, first} = view;
  const facts = [];
  const fact = (name, value) => facts.push(el("div", {}, el("dt", {}, name), el("dd", {}, value)));
  if (subject.nodes.length)
    fact(subject.nodes.length > 1 ? "nodes" : "node", subject.nodes.join(", "));
  if (subject.shard !== null) fact("shard", String(subject.shard));
  if (subject.index !== null) fact("entry", String(subject.index));
  if (first) fact("time", clock(first.at));
  fill(
    "verdict",
    el("p", {class: "checker"}, "violated: ", el("b", {}, checker())),
    el("p", {class: "detail"}, REPORT.detail || REPORT.class),
    DEMANDS[checker()]
      ? el("p", {class: "demand"}, el("b", {}, "The rule: "), DEMANDS[checker()])
      : null,
    first && first.words !== REPORT.detail
      ? el("p", {class: "demand"}, el("b", {}, "The step: "), first.words)
      : null,
    el("dl", {class: "facts"}, ...facts),
  );
}

function showCauses(view) {
  if (!view.first) return;
  const items = causesOf(view.subject, view.first).map((cause) => {
    const away = cause.at - view.first.at;
    const button = el(
      "button",
      {
        class: "cause",
        onclick: () => {
          for (const other of document.querySelectorAll(".cause[aria-current]"))
            other.removeAttribute("aria-current");
          button.setAttribute("aria-current", "true");
          view.goTo(cause);
        },
      },
      el("span", {class: "when"}, away ? "−" + span(-away) : "0 s"),
      el("span", {class: "kind " + cause.kind}, cause.kind),
      el("span", {}, cause.words),
    );
    return el("li", {}, button);
  });
  const most = 14;
  const rest = items.splice(most);
  if (rest.length) {
    const more = el(
      "button",
      {onclick: () => item.replaceWith(...rest)},
      plural(rest.length, "earlier one"),
    );
    const item = el("li", {class: "more"}, more);
    items.push(item);
  }
  fill("causes", ...items);
}

function showRun() {
  const row = (name, ...values) =>
    el(
      "tr",
      {},
      el("th", {scope: "row"}, name),
      ...values.map((value) => el("td", {}, String(value))),
    );
  fill(
    "counts",
    ...[
      ["simulated time", REPORT.simulated_s.toFixed(1) + " s"],
      ["events", REPORT.events],
      ["nodes", RUN.nodes],
      ["shards", RUN.shards],
      ["clients", RUN.clients],
      ["operations", REPORT.ops],
      ["answered", REPORT.ops_answered],
      ["succeeded", REPORT.ops_succeeded],
      ["unknown outcome", REPORT.ops_unknown],
      ["messages of Raft", SENT.length],
    ].map((values) => row(...values)),
  );
  fill(
    "faults",
    ...Object.entries(REPORT.faults).map(([name, count]) =>
      row(name.replace(/_/g, " "), count.injected, count.effective),
    ),
  );
  byId("replay").textContent = REPORT.replay;
  byId("plan").textContent = RUN.plan;
}

load(JSON.parse(byId("run").textContent));
const view = new View();
showVerdict(view);
showCauses(view);
showSchedule();
showRun();
