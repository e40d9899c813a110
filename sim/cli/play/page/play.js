// @ts-check
// Playground: keeps the plan, has the server run it, and leads through the lessons.

/**
 * @typedef {object} LessonStep
 * @property {number} at
 * @property {string} text
 * @property {string} without the text while the rule is off
 * @property {{file: string, name: string, line: number, text: string}[]} code
 */
/**
 * @typedef {object} Lesson See embed_lessons.py.
 * @property {string} name
 * @property {string} title
 * @property {string} question
 * @property {string} rule
 * @property {string} plan
 * @property {number[] | null} shards
 * @property {LessonStep[]} steps
 */
/**
 * @typedef {object} Setup
 * @property {Lesson[]} lessons
 * @property {Record<string, [unknown, unknown]> | null} recordings with and without each rule
 * @property {Record<string, string>} rules
 * @property {string} lesson
 * @property {string} plan
 * @property {string[]} keys
 * @property {number} maxNodes
 */
/**
 * @typedef {object} Draft A plan, as the page edits it.
 * @property {string} base
 * @property {string[]} added
 * @property {string} without
 */

const FREE_PLAN = `drumlin-plan 1
shards 3
audit_ms 0
duration_ms 20000
at 0 get 1 anna bill cleo
`;
const INVITATION = "This is the real code of Drumlin, on simulated machines. Choose a node, ask " +
  "it something or break it, and press Play. You can go back in time, and act differently there.";
const WITHOUT_LINE = /^[ \t]*without[ \t]+(\S+)[^\n]*\n?/m;

/**
 * @param {string} text
 * @returns {Draft}
 */
function draftOf(text) {
  const base = `${text.replace(WITHOUT_LINE, "").trimEnd()}\n`;
  return {base, added: [], without: text.match(WITHOUT_LINE)?.[1] ?? ""};
}

/** @param {Draft} draft */
function textOf({base, added, without}) {
  const lines = without ? [...added, `without ${without}`] : added;
  return base + lines.map((line) => `${line}\n`).join("");
}

class Playground {
  /** @param {Setup} setup */
  constructor(setup) {
    this.setup = setup;
    this.controls = new Controls(setup, (action, at) => this.act(action, at),
      () => this.stage.show());
    /** @type {Stage} */
    this.stage = new Stage(this.controls);
    /** @type {Lesson | undefined} */
    this.lesson = undefined;
    this.step = 0;
    /** The newest, which may still be running. */
    this.draft = draftOf(FREE_PLAN);
    /** The one that is shown. */
    this.shown = this.draft;
    /** The text that the present lesson, or free play, began with. */
    this.first = FREE_PLAN;
    this.listen();
    this.open();
  }

  listen() {
    const {lessons, rules, recordings} = this.setup;
    fill("lessons", recordings ? null : el("li", {}, el("a", {href: "#free"}, "Free play")),
      ...lessons.map(({name, title}, i) =>
        el("li", {}, el("a", {href: `#${name}`}, `${i + 1}. ${title}`))));
    fill("rule", ...Object.keys(rules).map((name) => el("option", {}, name)));
    addEventListener("hashchange", () => {
      this.open();
      byId("title").focus({preventScroll: true});
    });
    onPress("previous", () => this.goToStep(this.step - 1));
    onPress("next", () => this.goToStep(this.step + 1));
    for (const id of ["rule", "without"]) {
      byId(id).addEventListener("change", () => this.run(
        {...this.edited(), without: inputById("without").checked ? inputById("rule").value : ""}));
    }
    onPress("undo", () => this.run({...this.draft, added: this.draft.added.slice(0, -1)}));
    onPress("run", () => this.run(draftOf(inputById("plan").value)));
    onPress("reset", () => {
      this.step = 0;
      this.stage.wanted = this.lesson?.shards ?? null;
      this.run(draftOf(this.first), 0);
    });
    onPress("save", () => {
      const href = URL.createObjectURL(new Blob([textOf(this.shown)], {type: "text/plain"}));
      el("a", {href, download: "play.plan"}).click();
    });
    byId("run").hidden = Boolean(recordings);
    inputById("plan").readOnly = Boolean(recordings);
  }

  /** Opens what the address names. */
  open() {
    const {lessons, recordings, plan} = this.setup;
    const name = location.hash.slice(1) || this.setup.lesson;
    const fallback = recordings ? lessons[0] : undefined;
    const lesson = lessons.find((each) => each.name === name) ?? fallback;
    this.lesson = lesson;
    this.step = 0;
    this.stage.wanted = lesson?.shards ?? null;
    for (const link of byId("lessons").querySelectorAll("a")) {
      if (link.hash === `#${lesson?.name ?? "free"}`) link.setAttribute("aria-current", "page");
      else link.removeAttribute("aria-current");
    }
    fill("title", lesson?.title ?? "Free play");
    fill("question", lesson?.question ?? INVITATION);
    byId("lesson").hidden = !lesson;
    byId("rule-choice").hidden = Boolean(lesson);
    if (lesson) inputById("rule").value = lesson.rule;
    this.first = lesson?.plan ?? (plan || FREE_PLAN);
    // Until it is shown, a click would get the time and the nodes of the last one.
    byId("actions").inert = true;
    const kept = recordings ? null : sessionStorage.getItem(this.first);
    this.shown = draftOf(this.first);
    this.run(kept ? JSON.parse(kept) : this.shown, 0);
  }

  /**
   * So that neither a reload nor a look at another lesson loses a click.
   * @param {Draft} draft
   */
  keep(draft) {
    this.draft = draft;
    if (!this.setup.recordings) sessionStorage.setItem(this.first, JSON.stringify(draft));
  }

  /** The newest plan, with what the reader has typed and not yet run. */
  edited() {
    const typed = inputById("plan").value;
    const isPending = this.draft !== this.shown;
    return isPending || typed === textOf(this.shown) ? this.draft : draftOf(typed);
  }

  /**
   * @param {string} action
   * @param {number} [from] its time; default: just after all that the reader has seen
   */
  act(action, from) {
    const {now, playing} = this.stage.player;
    const at = Math.min(from ?? now + 1, RUN.script.length - 1);
    const draft = this.edited();
    const added = [...draft.added, `at ${at / 1000} ${action}`];
    this.run({...draft, added}, Math.max(at, Math.min(now, RUN.script.length - 1)), playing);
  }

  /**
   * @param {Draft} draft
   * @returns {Promise<unknown>}
   */
  async recordingOf(draft) {
    const {recordings} = this.setup;
    if (recordings && this.lesson) return recordings[this.lesson.name][draft.without ? 1 : 0];
    const response = await fetch("/run", {method: "POST", body: textOf(draft)}).catch(() => {
      throw new Error("drumlin-sim play does not answer. Start it again, and repeat the click.");
    });
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  }

  /**
   * @param {Draft} draft
   * @param {number} [at] the moment to show then
   * @param {boolean} [plays] from there on
   */
  async run(draft, at = this.stage.player.now, plays = false) {
    this.keep(draft);
    cancelAnimationFrame(this.stage.player.frame);
    byId("main").setAttribute("aria-busy", "true");
    const recording = await this.recordingOf(draft).catch((error) => error);
    if (this.draft !== draft) return;
    const before = {...draft, added: draft.added.slice(0, -1)};
    // Of several quick clicks, the earlier ones may be possible.
    if (recording instanceof Error && draft.added.length > this.shown.added.length + 1)
      await this.run(before, at);
    else if (recording instanceof Error) this.refused(draft);
    else this.show(draft, recording, at, plays);
    byId("error").hidden = !(recording instanceof Error);
    if (recording instanceof Error) fill("error", `Not run: ${recording.message}`);
    if (this.draft === this.shown) byId("main").setAttribute("aria-busy", "false");
  }

  /** @param {Draft} draft */
  refused(draft) {
    this.keep(this.shown);
    inputById("without").checked = this.shown.without !== "";
    if (byId("actions").inert) inputById("plan").value = textOf(draft);
    else this.stage.player.seek(this.stage.player.now);
  }

  /**
   * @param {Draft} draft
   * @param {unknown} recording
   * @param {number} at
   * @param {boolean} plays
   */
  show(draft, recording, at, plays) {
    this.shown = draft;
    byId("actions").inert = false;
    load(recording);
    if (draft.base !== this.lesson?.plan) this.stage.wanted = null;
    this.showPlan();
    this.showVerdict();
    this.showStep();
    this.stage.loaded(at);
    if (plays) this.stage.player.toggle();
  }

  showPlan() {
    const {without, added} = this.shown;
    this.controls.forbid(
      this.setup.recordings ? "This is a recording. To act yourself, run: drumlin-sim play"
        : RUN.script ? "" : "This plan has no \"at\" lines, so you can only watch it.");
    if (without) inputById("rule").value = without;
    inputById("without").checked = without !== "";
    fill("demand", this.setup.rules[inputById("rule").value]);
    setUsable("undo", added.length > 0);
    inputById("plan").value = textOf(this.shown);
    byId("plan").scrollTop = byId("plan").scrollHeight;
    fill("hash", REPORT.trace_hash);
  }

  showVerdict() {
    byId("verdict").className = REPORT.outcome;
    /** @type {(mark: string, words: string) => HTMLElement} */
    const headline = (mark, words) => el("p", {}, el("b", {}, mark), " ", words);
    if (REPORT.outcome === "pass") {
      const checkers = plural(Object.keys(REPORT.checks).length, "checker");
      fill("verdict", headline("✓ No violation.", `${checkers} have watched the whole run.`));
    } else if (REPORT.outcome === "inconclusive") {
      fill("verdict", headline("? No verdict:", REPORT.class), el("p", {}, REPORT.detail ?? ""));
    } else {
      const demand = DEMANDS[checker()];
      const at = RUN.violation?.at;
      fill("verdict", headline("✕ Violated:", REPORT.class), el("p", {}, REPORT.detail),
        demand ? el("p", {}, `The checker demands: ${demand}`) : null,
        at === undefined ? null : el("p", {},
          el("button", {onclick: () => this.stage.player.seek(at)}, `Go to ${clock(at, 1e3)}`)));
    }
  }

  /** @param {number} step */
  goToStep(step) {
    const steps = this.lesson?.steps ?? [];
    const player = this.stage.player;
    // The reader may have moved in time, or pressed again while it was still playing.
    if (step > this.step) player.seek(steps[this.step].at);
    this.step = step;
    this.showStep();
    player.glideTo(steps[step].at);
  }

  showStep() {
    if (!this.lesson) return;
    const {steps, rule, plan} = this.lesson;
    const step = steps[this.step];
    const isChanged = this.shown.added.length > 0 || this.shown.base !== plan;
    fill("position", `step ${this.step + 1} of ${steps.length}`);
    setUsable("previous", this.step > 0);
    setUsable("next", this.step < steps.length - 1);
    fill("narration", this.shown.without === rule ? step.without : step.text,
      isChanged ? el("em", {}, " (You have changed the plan, so this text may not fit.)") : null);
    fill("code-links", ...step.code.map((code) => el("button", {onclick: () => {
      fill("code-title", `${code.file}, line ${code.line}`);
      fill("code-text", code.text);
      /** @type {HTMLDialogElement} */ (byId("code")).showModal();
    }}, "Code: ", el("code", {}, `${code.name}()`))));
  }
}

new Playground(JSON.parse(byId("setup").textContent));
