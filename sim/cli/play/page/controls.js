// @ts-check
// Controls: the buttons with which the reader acts. Each makes one line of a script.

const PAUSE_MS = 3000;
const HOLD_MS = 2000;

/**
 * Unlike `disabled`, this keeps the focus on a button that has just been pressed.
 * @param {string} id
 * @param {boolean} usable
 */
function setUsable(id, usable) {
  byId(id).setAttribute("aria-disabled", String(!usable));
}

/**
 * @param {string} id
 * @param {() => void} act
 */
function onPress(id, act) {
  byId(id).addEventListener("click", () => {
    if (byId(id).getAttribute("aria-disabled") !== "true") act();
  });
}

class Controls {
  /**
   * @param {{keys: string[], maxNodes: number}} setup
   * @param {(action: string, at?: number) => void} act
   * @param {() => void} onSelect
   */
  constructor({keys, maxNodes}, act, onSelect) {
    this.act = act;
    this.onSelect = onSelect;
    this.maxNodes = maxNodes;
    this.enabled = false;
    this.node = 1;
    this.now = 0;
    for (const id of ["key", "other-key"]) fill(id, ...keys.map((key) => el("option", {}, key)));
    const [key, otherKey, number] = ["key", "other-key", "number"].map(inputById);
    otherKey.value = keys[1];
    for (const [one, other] of [[key, otherKey], [otherKey, key]]) {
      one.addEventListener("change", () => {
        if (one.value === other.value) other.value = keys[one.value === keys[0] ? 1 : 0];
      });
    }
    /** @type {(start: string) => void} */
    const withNumber = (start) => {
      if (number.reportValidity()) act(`${start} ${number.valueAsNumber}`);
    };
    onPress("put", () => withNumber(`put ${this.node} ${key.value}`));
    onPress("transfer", () => withNumber(`transfer ${this.node} ${key.value} ${otherKey.value}`));
    onPress("get", () => act(`get ${this.node} ${key.value}`));
    onPress("get-all", () => act(`get ${this.node} ${keys.join(" ")}`));
    for (const verb of ["kill", "power", "start", "damage", "wipe", "replace"])
      onPress(verb, () => act(`${verb} ${this.node}`));
    for (const verb of ["pause", "stall"])
      onPress(verb, () => act(`${verb} ${this.node} ${PAUSE_MS}`));
    for (const verb of ["add", "promote"]) onPress(verb, () => act(verb));
  }

  /** @param {string} why empty: the reader can act */
  forbid(why) {
    this.enabled = why === "";
    byId("actions").hidden = !this.enabled;
    byId("no-controls").hidden = this.enabled;
    fill("no-controls", why);
  }

  /** @param {number} node */
  select(node) {
    this.node = node;
    this.onSelect();
  }

  /**
   * @param {number} node
   * @param {number} other
   */
  isCut(node, other) {
    const blocked = blockedAt(this.now);
    return blocked.has(`${node} ${other}`) || blocked.has(`${other} ${node}`);
  }

  /**
   * @param {number} node
   * @param {number} other
   */
  toggleLink(node, other) {
    if (this.enabled) this.act(`${this.isCut(node, other) ? "heal" : "cut"} ${node} ${other}`);
  }

  /**
   * The line goes back to the moment at which the message was sent.
   * @param {Flight} flight
   */
  hold({at, from, to, kind}) {
    this.act(`hold ${from} ${to} ${kind} ${HOLD_MS}`, Math.max(0, at));
    byId("play").focus({preventScroll: true});  // the pressed button is about to go
  }

  /** @param {number} now */
  show(now) {
    if (!this.enabled) return;
    this.now = Math.min(now, RUN.script.length - 1);
    const nodes = LIVES.map((_, node) => node).filter((node) => processAt(node, this.now).exists);
    if (!nodes.includes(this.node)) this.node = 1;
    update(byId("nodes"), ...nodes.map((node) => el("label", {},
      el("input", {type: "radio", name: "node", value: node, onchange: () => this.select(node)}),
      ` ${node}`)));
    for (const radio of byId("nodes").querySelectorAll("input"))
      radio.checked = Number(radio.value) === this.node;
    this.showLinks(nodes.filter((node) => node !== this.node));
    const {runs} = processAt(this.node, this.now);
    for (const id of ["kill", "pause"]) setUsable(id, runs);
    setUsable("start", !runs);
    // An earlier node would take the number of one that later lines name.
    setUsable("add", RUN.nodes < this.maxNodes && nodes.length === RUN.nodes);
    byId("too-late").hidden = now === this.now;
    const hasStandby = isOfStandby(RUN.nodes);
    for (const id of ["damage", "wipe", "replace", "add"]) byId(id).hidden = hasStandby;
    byId("promote").hidden = !hasStandby;
  }

  /**
   * Only the texts change while the nodes are the same, so that a button keeps the focus.
   * @param {number[]} others
   */
  showLinks(others) {
    const parent = byId("links");
    if (parent.dataset.others !== others.join()) {
      parent.dataset.others = others.join();
      fill("links", ...others.map(
        (other) => el("button", {onclick: () => this.toggleLink(this.node, other)})));
    }
    others.forEach((other, i) => update(parent.children[i],
      `${this.isCut(this.node, other) ? "Heal" : "Cut"} link to ${other}`));
  }
}
